/** Clients that exhaust the quota of the store, the quotas of prefixes and their rate limits. */
@NullMarked
package io.balsa.kv.simulator.quota;

import org.jspecify.annotations.NullMarked;

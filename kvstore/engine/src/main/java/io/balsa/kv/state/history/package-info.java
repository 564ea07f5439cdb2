/** The published state and its history: events for watchers, compaction, and state checksums. */
@NullMarked
package io.balsa.kv.state.history;

import org.jspecify.annotations.NullMarked;

/**
 * The limits that operators set to share a cluster between applications: a rate limit for each client, and a quota for
 * each key prefix. Each member enforces them by itself, before a request is proposed (decision 26).
 */
@NullMarked
package io.balsa.kv.quota;

import org.jspecify.annotations.NullMarked;

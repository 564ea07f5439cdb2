/** Log lines and counters for slow requests and commands. All these lines contain "took too long". */
@NullMarked
package io.balsa.kv.http.latency;

import org.jspecify.annotations.NullMarked;

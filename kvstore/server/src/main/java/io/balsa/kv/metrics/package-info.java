/** A member's Prometheus metrics, and its warnings about slow requests and commands, which all contain "took too long". */
@NullMarked
package io.balsa.kv.metrics;

import org.jspecify.annotations.NullMarked;

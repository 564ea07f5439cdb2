/** Distributed tracing with OpenTelemetry. The libraries are only loaded if tracing is enabled. */
@NullMarked
package io.balsa.kv.http.tracing;

import org.jspecify.annotations.NullMarked;

/** Distributed tracing with OpenTelemetry. The libraries are only loaded if tracing is enabled. */
@NullMarked
package io.balsa.kv.daemon.tracing;

import org.jspecify.annotations.NullMarked;

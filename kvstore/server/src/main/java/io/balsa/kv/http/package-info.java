/**
 * HTTP/1.1 on the client port: health and readiness probes, the version, Prometheus metrics and etcd's JSON API.
 *
 * <p>The JSON gateway has its own threads. It calls the gRPC services through the in-process transport, so that JSON
 * requests pass the same interceptors as gRPC calls.
 */
@NullMarked
package io.balsa.kv.http;

import org.jspecify.annotations.NullMarked;

/**
 * HTTP on the client port: health and readiness probes, the version, the page of metrics and etcd's JSON API.
 *
 * <p>The JSON gateway has its own threads. It passes its calls to the same dispatcher as gRPC, so that they
 * pass the same checks.
 */
@NullMarked
package io.balsa.kv.http;

import org.jspecify.annotations.NullMarked;

/**
 * A small client of the etcd v3 API, built on the generated gRPC stubs: each client has one channel to one member, and
 * never retries a call. Calls block unless documented otherwise.
 */
@NullMarked
package io.balsa.kv.testkit.client;

import org.jspecify.annotations.NullMarked;

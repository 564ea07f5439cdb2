/**
 * The store inside an application: for tests without Docker, and for services that contain their own replicated store.
 *
 * <p>Start with {@link io.balsa.kv.embedded.EmbeddedStore}. For JUnit, there is an extension in
 * {@code balsa-kv-shaded}. For one member of a cluster that runs in several processes, use
 * {@link io.balsa.kv.embedded.EmbeddedMember}. All of them offer a {@link io.balsa.kv.client.StoreClient}, which needs
 * no network, and the addresses for any other client of etcd.
 */
@NullMarked
package io.balsa.kv.embedded;

import org.jspecify.annotations.NullMarked;

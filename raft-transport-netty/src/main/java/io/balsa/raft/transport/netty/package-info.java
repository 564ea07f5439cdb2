/**
 * A {@link io.balsa.raft.spi.Transport} over TCP, built on Netty.
 *
 * <p>{@link io.balsa.raft.transport.netty.NettyTransport#between} connects nodes on loopback addresses.
 * {@link io.balsa.raft.transport.netty.NettyTransportBuilder} has all settings, such as TLS:
 *
 * <pre>{@code
 * // Encrypts all connections, and accepts only nodes with a certificate that our CA has issued for their id.
 * static NettyTransport transport(
 *     NodeId self, Map<NodeId, InetSocketAddress> addresses, Path certificates) {
 *   TlsSettings settings =
 *       TlsSettings.builder()
 *           .certificate(certificates.resolve(self + ".pem"), certificates.resolve(self + ".key"))
 *           .trustedAuthorities(certificates.resolve("ca.pem"))
 *           .build();
 *   return NettyTransport.builder(self).peers(addresses).tls(ReloadingTls.load(settings)).build();
 * }
 * }</pre>
 *
 * <p>The package depends on {@code spi}, {@code message}, {@code model} and its own {@code wire}; never on
 * {@code protocol} or {@code driver}. A transport has one I/O thread by default, and each connection belongs to one
 * event loop. Host names are resolved on separate threads.
 */
@NullMarked
package io.balsa.raft.transport.netty;

import org.jspecify.annotations.NullMarked;

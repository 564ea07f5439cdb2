package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.tls.CertificateNames;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that the certificate of a connecting host is valid for the host's address, with the rules of etcd. One
 * difference: a host name from a reverse DNS lookup counts only if the name also resolves to the address. DNS lookups can
 * block for seconds, so they run on separate threads. Thread-safe.
 */
final class ClientAddressVerifier implements AutoCloseable {
  /*
   * A DNS lookup can take longer than the handshake timeout. The connecting host then tries again, while the lookup
   * continues. The next attempt waits for the same lookup, so that a host with slow DNS entries occupies only one
   * thread. Once the lookup has confirmed the address, further attempts need no lookup for a minute.
   */
  private static final long REUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Checks by DNS whether an address belongs to one of the host names. Blocks. */
  @FunctionalInterface
  interface HostNames {
    boolean anyBelongsTo(List<String> names, InetAddress address);
  }

  private final ExecutorService threads;
  private final HostNames hostNames;
  private final Map<Host, CompletableFuture<Void>> lookups = new ConcurrentHashMap<>();

  /** The time at which each host was confirmed by DNS. */
  private final Map<Host, Long> confirmed = new ConcurrentHashMap<>();

  private record Host(InetAddress address, X509Certificate certificate) {}

  ClientAddressVerifier(String threadName) {
    this(threadName, ClientAddressVerifier::anyBelongsTo);
  }

  ClientAddressVerifier(String threadName, HostNames hostNames) {
    this.threads = AddressLookup.threads(threadName);
    this.hostNames = hostNames;
  }

  /**
   * Verifies the address of a host. A certificate without IP addresses and DNS names is valid for every address. The
   * future fails if the certificate isn't valid for the address.
   */
  CompletableFuture<Void> verify(InetAddress client, X509Certificate certificate) {
    List<InetAddress> addresses = CertificateNames.ipAddresses(certificate);
    boolean hasNames = !CertificateNames.dnsNames(certificate).isEmpty();
    Host host = new Host(client, certificate);
    if (addresses.contains(client) || (addresses.isEmpty() && !hasNames) || isConfirmed(host)) {
      return CompletableFuture.completedFuture(null);
    }
    return hasNames ? lookUp(host) : CompletableFuture.failedFuture(mismatch(host));
  }

  private CompletableFuture<Void> lookUp(Host host) {
    CompletableFuture<Void> lookup = new CompletableFuture<>();
    @Nullable CompletableFuture<Void> running = lookups.putIfAbsent(host, lookup);
    if (running != null) {
      return running;
    }
    var _ = lookup.whenComplete((done, failure) -> lookups.remove(host));
    try {
      threads.execute(() -> lookUp(host, lookup));
    } catch (RejectedExecutionException e) {
      lookup.completeExceptionally(
          new CertificateException("too many DNS lookups, or the transport is closed"));
    }
    return lookup;
  }

  private void lookUp(Host host, CompletableFuture<Void> result) {
    try {
      List<String> names = CertificateNames.dnsNames(host.certificate());
      if (hostNames.anyBelongsTo(names, host.address())) {
        confirm(host);
        result.complete(null);
      } else {
        result.completeExceptionally(mismatch(host));
      }
    } catch (RuntimeException e) {
      result.completeExceptionally(e);
    }
  }

  private boolean isConfirmed(Host host) {
    @Nullable Long at = confirmed.get(host);
    return at != null && System.nanoTime() - at < REUSE_NANOS;
  }

  private void confirm(Host host) {
    long now = System.nanoTime();
    confirmed.values().removeIf(at -> now - at >= REUSE_NANOS);
    confirmed.put(host, now);
  }

  private static CertificateException mismatch(Host host) {
    return new CertificateException(
        "the client certificate isn't valid for the client's address "
            + host.address().getHostAddress()
            + ", only for "
            + CertificateNames.ipAddresses(host.certificate()).stream()
                .map(InetAddress::getHostAddress)
                .toList()
            + " and "
            + CertificateNames.dnsNames(host.certificate())
            + "; check the DNS entries, or disable the verification of client addresses");
  }

  private static boolean anyBelongsTo(List<String> names, InetAddress client) {
    String clientName = client.getCanonicalHostName().toLowerCase(Locale.ROOT);
    return names.stream()
        .map(name -> name.toLowerCase(Locale.ROOT))
        .anyMatch(name ->
            name.startsWith("*.")
                ? clientName.endsWith(name.substring(1))
                : name.equals(clientName) || resolvesTo(name, client));
  }

  private static boolean resolvesTo(String name, InetAddress client) {
    try {
      return Arrays.asList(InetAddress.getAllByName(name)).contains(client);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}

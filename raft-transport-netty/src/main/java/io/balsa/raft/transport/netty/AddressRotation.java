package io.balsa.raft.transport.netty;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses the address for the next connection to a peer: the one that worked last, and after a failure the next one. All
 * connections to the peer share it, so that a request doesn't fail at an address that is known to be down. Thread-safe.
 */
final class AddressRotation {
  private final ConnectionSecurity security;
  private final Predicate<String> isCredible;
  private String endpoint;
  private List<Address> configured;

  /**
   * The endpoint that the peer has announced in its handshake. {@link #moveTo} keeps it, because an endpoint from the log can
   * be outdated.
   */
  private String claim = "";

  private Address current;

  /** @param isCredible tests whether an announced endpoint may be tried now */
  AddressRotation(
      String endpoint,
      List<Address> addresses,
      ConnectionSecurity security,
      Predicate<String> isCredible) {
    this.security = security;
    this.isCredible = isCredible;
    this.endpoint = endpoint;
    this.configured = addresses;
    this.current = addresses.get(0);
  }

  synchronized String endpoint() {
    return endpoint;
  }

  synchronized Address current() {
    return current;
  }

  synchronized void moveTo(String newEndpoint, List<Address> addresses) {
    endpoint = newEndpoint;
    configured = addresses;
    if (!addresses.contains(current)) {
      current = addresses.get(0);
    }
  }

  /** Adds the endpoint that the peer has announced to the addresses to try, because either side may have missed a change. */
  synchronized void suggest(String claimedEndpoint) {
    claim = claimedEndpoint;
  }

  synchronized void onFailure(Address failed) {
    if (failed.equals(current)) {
      List<Address> claimed =
          isCredible.test(claim) ? Endpoint.find(claim).orElse(List.of()) : List.of();
      List<Address> all =
          Stream.concat(configured.stream(), claimed.stream().map(this::secured))
              .distinct()
              .toList();
      current = all.get((all.indexOf(failed) + 1) % all.size());
    }
  }

  /**
   * Forces TLS for a new address that the peer has announced, if any configured address uses TLS. A peer can thus turn TLS on,
   * but not off.
   */
  private Address secured(Address claimed) {
    return !configured.contains(claimed) && configured.stream().anyMatch(security::encrypts)
        ? new Address(claimed.socket(), Optional.of(true))
        : claimed;
  }
}

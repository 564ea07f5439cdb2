package io.balsa.raft.transport.netty;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses the address for the next connection to a peer: the one that worked last, and after a failure the next one. All
 * connections to the peer share it, so that a request doesn't fail at an address that is known to be down. Thread-safe.
 */
final class AddressRotation {
  private final ConnectionSecurity security;
  private String endpoint;
  private List<Address> configured;

  /**
   * The addresses that the peer has announced in its handshake. {@link #moveTo} keeps them, because an endpoint from the log can
   * be outdated.
   */
  private List<Address> claimed = List.of();

  private Address current;

  AddressRotation(String endpoint, List<Address> addresses, ConnectionSecurity security) {
    this.security = security;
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
    claimed = Endpoint.find(claimedEndpoint).orElse(List.of());
  }

  synchronized void onFailure(Address failed) {
    if (failed.equals(current)) {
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
  private Address secured(Address claim) {
    return !configured.contains(claim) && configured.stream().anyMatch(security::encrypts)
        ? new Address(claim.socket(), Optional.of(true))
        : claim;
  }
}

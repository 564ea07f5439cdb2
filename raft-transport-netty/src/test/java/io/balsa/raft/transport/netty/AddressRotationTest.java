package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AddressRotationTest {
  @Test
  void addressesAreTriedInTurn() {
    assertThat(attempts("http://a:1,unixs:///b", "", 3))
        .isEqualTo(Endpoint.addresses("http://a:1,unixs:///b,http://a:1"));
  }

  @Test
  void claimCannotTurnTlsOff() {
    assertThat(attempts("http://a:1,https://b:1", "http://a:1,http://b:1,http://c:1", 4))
        .isEqualTo(Endpoint.addresses("http://a:1,https://b:1,https://c:1,http://a:1"));
  }

  /**
   * Returns the addresses in the order in which they are tried. Reports each failure twice, as two connections would, which must
   * not skip an address.
   */
  private static List<Address> attempts(String endpoint, String claim, int count) {
    var security =
        new ConnectionSecurity(
            Optional.empty(),
            TlsMode.ACCEPT,
            Plaintext.ANYWHERE,
            Optional.empty(),
            Optional.empty());
    var rotation = new AddressRotation(endpoint, Endpoint.addresses(endpoint), security, _ -> true);
    rotation.suggest(claim);
    List<Address> tried = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      tried.add(rotation.current());
      rotation.onFailure(tried.get(i));
      rotation.onFailure(tried.get(i));
    }
    return tried;
  }
}

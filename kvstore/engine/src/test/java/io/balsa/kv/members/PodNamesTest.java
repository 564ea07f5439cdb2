package io.balsa.kv.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.proto.Member;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PodNamesTest {
  private final PodNames pods = of("db-1", "https://db-1.db-1-peers.svc:2380");

  @Test
  void urlsOfOtherPodsDifferOnlyInTheFirstLabel() {
    assertThat(pods.peerUrl(4)).hasToString("https://db-4.db-1-peers.svc:2380");
  }

  @Test
  void membersOutsideTheSetAreNeverSurplus() {
    List<Member> members =
        Stream.of("db-3.old", "db-2", "db-3-1.svc", "mydb-4", "db-04", "10.0.0.5")
            .map(host -> Member.newBuilder().addPeerURLs("http://" + host + ":2380").build())
            .toList();

    assertThat(pods.surplus(members, 3)).containsExactly(members.get(0));
    assertThat(pods.surplus(members, 0)).isEmpty();
  }

  @Test
  void refusesNamesAndUrlsThatAreNotThoseOfAPod() {
    assertThatThrownBy(() -> of("db-1", "http://db-2:2380")).hasMessageContaining("set --name");
    assertThatThrownBy(() -> of("db-1", "http://10.0.0.1:2380")).hasMessageContaining("set --name");
    assertThatThrownBy(() -> of("db-9", "http://db-9:2380")).hasMessageContaining("at most 9");
  }

  private static PodNames of(String name, String url) {
    return PodNames.of("db", name, List.of(URI.create(url)));
  }
}

package io.balsa.raft.protocol.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ClusterSecretTest {
  private final Cluster original =
      new Cluster(1, Bytes.utf8("s".repeat(Cluster.SECRET_BYTES)), new TreeMap<>());

  @Test
  void eachForkHasItsOwnSecret() {
    assertThat(List.of(original, original.forkedAs(2), original.forkedAs(3)))
        .extracting(Cluster::secret)
        .doesNotHaveDuplicates()
        .allMatch(secret -> secret.size() == Cluster.SECRET_BYTES);
  }

  @Test
  void hostThatRepeatsAForkAgreesWithTheOthers() {
    assertThat(original.forkedAs(2).forkedAs(2)).isEqualTo(original.forkedAs(2));
  }
}

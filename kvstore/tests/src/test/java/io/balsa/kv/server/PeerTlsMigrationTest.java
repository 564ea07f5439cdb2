package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.cluster.Cluster;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The steps that docs/store/switch-to-tls.md describes for introducing TLS between the members of a running cluster. */
@Timeout(180)
@Tag("slow")
final class PeerTlsMigrationTest {
  @TempDir private Path dir;

  @Test
  void membersSwitchToTlsOneByOneWithoutOutage() throws Exception {
    String[] certificates = certificates();
    try (Cluster cluster = TestClusters.start(dir, 3)) {
      for (int i = 0; i < cluster.allMembers().size(); i++) {
        restart(cluster, i, certificates);
      }
      for (int i = 0; i < cluster.allMembers().size(); i++) {
        restart(cluster, i, updateUrl(cluster, i, certificates));
      }
    }
  }

  /** The member's log has only the http URLs, at which the others no longer accept it. */
  @Test
  void memberThatMissedTheSwitchReturns() throws Exception {
    String[] certificates = certificates();
    try (Cluster cluster =
        TestClusters.start(dir, 3, "--heartbeat-interval=50", "--election-timeout=500")) {
      cluster.member(2).stop();
      for (int i = 0; i < 2; i++) {
        cluster.member(i).stop();
        cluster.member(i).start(certificates);
      }
      for (int i = 0; i < 2; i++) {
        String[] flags = updateUrl(cluster, i, certificates);
        cluster.member(i).stop();
        cluster.member(i).start(flags);
      }
      cluster.member(2).start(certificates);
    }
  }

  private String[] certificates() throws Exception {
    CertificateAuthority authority =
        new CertificateAuthority(dir.resolve("authority"), "authority");
    Identity peer = authority.issue("peer", "CN=peer,O=test");
    return new String[] {
      "--peer-cert-file=" + peer.certificate(),
      "--peer-key-file=" + peer.key(),
      "--peer-client-cert-auth",
      "--peer-trusted-ca-file=" + authority.certificate()
    };
  }

  /** Changes a member's peer URL to https, and returns the flags for its next start. */
  private static String[] updateUrl(Cluster cluster, int i, String[] certificates) {
    String url = cluster.member(i).peerUrl().replace("http:", "https:");
    long id = MemberId.of(cluster.member(i).server().node().status().self()).value();
    try (MemberClient client = new MemberClient(cluster, i)) {
      assertThat(client.memberUpdate(id, url).getMembersList()).hasSize(3);
    }
    String[] flags = Arrays.copyOf(certificates, certificates.length + 1);
    flags[certificates.length] = "--listen-peer-urls=" + url;
    return flags;
  }

  /** Restarts a member. The others serve requests in the meantime, and replicate data to the member afterwards. */
  private static void restart(Cluster cluster, int i, String... flags) throws Exception {
    cluster.member(i).stop();
    try (MemberClient client = new MemberClient(cluster, (i + 1) % cluster.allMembers().size())) {
      client.put("k" + i, "while it is down");
    }
    cluster.member(i).start(flags);
    try (MemberClient client = new MemberClient(cluster, i)) {
      assertThat(client.get("k" + i)).isEqualTo("while it is down");
    }
  }
}

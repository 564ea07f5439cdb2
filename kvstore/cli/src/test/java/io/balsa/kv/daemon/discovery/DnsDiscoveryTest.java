package io.balsa.kv.daemon.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.ClusterDiscovery.Self;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class DnsDiscoveryTest {
  private final TestDnsServer dns = new TestDnsServer();

  @AfterAll
  void stop() {
    dns.close();
  }

  private InitialCluster discover(String domain, String suffix, String name, String peerUrl) {
    return new DnsDiscovery(domain, suffix, dns.provider())
        .discover(new Self(name, List.of(URI.create(peerUrl)), "token"));
  }

  @Test
  void everyMemberFindsTheSameCluster() {
    dns.add("_etcd-server._tcp.example.test.", "a.test:2380", "b.test:2381", "localhost:2390");
    InitialCluster seenByA = discover("example.test", "", "a", "http://a.test:2380");
    InitialCluster seenByC = discover("example.test.", "", "0", "http://127.0.0.1:2390");
    assertThat(seenByA.peerUrls())
        .containsOnlyKeys("a", "0", "1")
        .containsEntry("a", List.of(URI.create("http://a.test:2380")));
    assertThat(seenByC.peerUrlsOf("0")).containsExactly(URI.create("http://localhost:2390"));
    assertThat(seenByC.clusterId()).isEqualTo(seenByA.clusterId());
    assertThat(seenByC.memberIds()).containsExactlyInAnyOrderElementsOf(seenByA.memberIds());
  }

  @Test
  void suffixSelectsOtherRecords() {
    dns.add("_etcd-server-blue._tcp.suffix.test.", "a.test:2380");
    assertThat(discover("suffix.test", "blue", "a", "http://a.test:2380").peerUrls()).hasSize(1);
  }

  @Test
  void membersWithTlsHaveTheirOwnRecords() {
    dns.add("_etcd-server-ssl._tcp.secure.test.", "a.test:2380", "b.test:2380");
    assertThat(discover("secure.test", "", "a", "https://a.test:2380").peerUrls())
        .containsEntry("a", List.of(URI.create("https://a.test:2380")))
        .containsEntry("0", List.of(URI.create("https://b.test:2380")));
  }

  @Test
  void missingRecordsAreReported() {
    assertThatThrownBy(() -> discover("none.test", "", "a", "http://a.test:2380"))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("no SRV records for _etcd-server-ssl._tcp.none.test. or");
    dns.add("_etcd-server._tcp.others.test.", "b.test:2381");
    assertThatThrownBy(() -> discover("others.test", "", "a", "http://a.test:2380"))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("none of the SRV records of others.test is for this member");
  }

  @Test
  void brokenServerIsReported() {
    try (TestDnsServer broken = new TestDnsServer()) {
      broken.breakDown();
      DnsDiscovery discovery = new DnsDiscovery("any.test", "", broken.provider());
      assertThatThrownBy(
              () -> discovery.discover(new Self("a", List.of(URI.create("http://a:1")), "t")))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("responded with ServFail");
    }
  }
}

package io.balsa.kv.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.maintenance.AutoCompactionConfig;
import io.balsa.kv.model.UsageException;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import io.balsa.raft.transport.netty.Compression;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerConfigTest {

  @Test
  void defaultsMatchEtcd() {
    ServerConfig config = config();
    assertThat(config.name()).isEqualTo("default");
    assertThat(config.dataDir()).isEqualTo(Path.of("default.etcd"));
    assertThat(config.urls().listenClient()).containsExactly(URI.create("http://localhost:2379"));
    assertThat(config.urls().advertiseClient())
        .containsExactly(URI.create("http://localhost:2379"));
    assertThat(config.initialCluster().memberId("default")).hasToString("8e9e05c52164694d");
    assertThat(config.txnOpsMax()).isEqualTo(128);
    assertThat(config.clientPort().requestBytesMax()).isEqualTo(1_572_864);
    assertThat(config.raft().electionTimeout()).isEqualTo(Duration.ofSeconds(1));
    assertThat(config.raft().snapshotEveryEntries()).isEqualTo(10_000);
    assertThat(config.raft().bootstrapQuorum()).isEqualTo(BootstrapQuorum.MAJORITY);
    assertThat(config.quota().quotaBytes()).isEqualTo(2L << 30);
    assertThat(config.watch().progressInterval()).isEqualTo(Duration.ofMinutes(10));
  }

  @Test
  void refillBootstrapsWithAllMembersUnlessTheQuorumIsGiven() {
    String refill = "--balsa-refill-empty-directory";
    assertThat(config(refill).raft().bootstrapQuorum()).isEqualTo(BootstrapQuorum.ALL);
    assertThat(config(refill, "--balsa-bootstrap-quorum=majority").raft().bootstrapQuorum())
        .isEqualTo(BootstrapQuorum.MAJORITY);
  }

  /** The bootstrap record prevents a second cluster, so a pod that can't be scheduled needn't delay the first start. */
  @Test
  void statefulSetBootstrapsWithAMajorityDespiteTheRefillFlag() {
    ServerConfig pod =
        config(
            "--balsa-stateful-set=kv",
            "--balsa-refill-empty-directory",
            "--name=kv-0",
            "--initial-advertise-peer-urls=http://kv-0.kv:2380");
    assertThat(pod.raft().bootstrapQuorum()).isEqualTo(BootstrapQuorum.MAJORITY);
  }

  @Test
  void compressionNeedsTheOperatorsConsent() {
    assertThat(config().peerCompression()).isEqualTo(Compression.NEVER);
  }

  @Test
  void sizesHaveBinaryUnits() {
    assertThat(config("--balsa-min-list-bytes-per-second=3GiB").listBytesPerSecondMin())
        .isEqualTo(3L << 30);
  }

  @Test
  void allFlagSyntaxesAreAccepted() {
    for (String spelling : List.of("--name n1", "--name=n1", "-name n1", "-name=n1")) {
      assertThat(config(spelling.split(" ")).name()).isEqualTo("n1");
    }
  }

  @Test
  void flagOverridesEnvironmentVariable() {
    Map<String, String> environment =
        Map.of("ETCD_NAME", "env", "ETCD_MAX_TXN_OPS", "7", "PATH", "/bin", "ETCD_NOPE", "1");
    Flags flags = Flags.parse(List.of("--name", "flag"), new TreeMap<>(environment));
    ServerConfig config = ServerConfig.of(flags);
    assertThat(config.name()).isEqualTo("flag");
    assertThat(config.txnOpsMax()).isEqualTo(7);
    assertThat(flags.warnings()).anySatisfy(text -> assertThat(text).contains("ETCD_NOPE"));
  }

  @Test
  void loopbackAdvertiseUrlCausesWarningIfMembersAreRemote() {
    String own = "--initial-advertise-peer-urls=http://10.0.0.1:2380";
    String others =
        "--initial-cluster=default=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380";
    assertThat(config(own, others).warnings())
        .singleElement()
        .asString()
        .contains("--advertise-client-urls is [http://localhost:2379]");
    String reachable = "--advertise-client-urls=http://10.0.0.1:2379";
    String listening = "--listen-client-urls=http://0.0.0.0:2379";
    assertThat(config(own, others, reachable, listening).warnings()).isEmpty();
    assertThat(config().warnings()).isEmpty();
  }

  @Test
  void durationAsNumberOfRevisionsCausesWarning() {
    String mode = "--auto-compaction-mode=revision";
    assertThat(config(mode, "--auto-compaction-retention=5m").warnings())
        .singleElement()
        .asString()
        .contains("300000000000 revisions", "periodic");
    assertThat(config(mode, "--auto-compaction-retention=1000").warnings()).isEmpty();
  }

  @Test
  void flagsFollowGoSyntax() {
    Flags flags =
        Flags.parse(
            List.of("--name=a", "-name", "-b=c", "--force-new-cluster", "--data-dir=a=b", "-h"),
            new TreeMap<>());
    assertThat(flags.get("name")).isEqualTo("-b=c");
    assertThat(flags.isOn("force-new-cluster")).isTrue();
    assertThat(flags.get("data-dir")).isEqualTo("a=b");
    assertThat(flags.isOn("help")).isTrue();
  }

  @Test
  void versionFlagIsNotReadFromEnvironment() {
    Flags flags = Flags.parse(List.of(), new TreeMap<>(Map.of("ETCD_VERSION", "3.6.0")));
    assertThat(flags.isOn("version")).isFalse();
  }

  @Test
  void experimentalPrefixIsOptional() {
    ServerConfig config = config("--experimental-watch-progress-notify-interval=5s");
    assertThat(config.watch().progressInterval()).isEqualTo(Duration.ofSeconds(5));
  }

  @Test
  void zeroDisablesPingsAndSelectsDefaultProgressInterval() {
    ServerConfig config =
        config("--grpc-keepalive-interval=0s", "--watch-progress-notify-interval=0s");
    assertThat(config.clientPort().keepAliveInterval()).isGreaterThan(Duration.ofDays(1000));
    assertThat(config.clientPort().keepAliveTimeout()).isPositive();
    assertThat(config.watch().progressInterval()).isEqualTo(Duration.ofMinutes(10));
  }

  @Test
  void originsAndHostsAreParsed() {
    ServerConfig config =
        ServerConfig.of(
            Flags.parse(
                List.of("--cors=http://a, http://b", "--host-whitelist", "m1,"), new TreeMap<>()));
    assertThat(config.http().origins()).containsExactlyInAnyOrder("http://a", "http://b");
    assertThat(config.http().hosts()).containsExactly("m1");
    assertThat(config.http().gateway()).isTrue();
  }

  @Test
  void membersDeriveSameIds() {
    String cluster = "a=http://127.0.0.1:1,b=http://127.0.0.1:2,c=http://127.0.0.1:3";
    ServerConfig a =
        config(
            "--name=a",
            "--initial-cluster=" + cluster,
            "--initial-advertise-peer-urls=http://127.0.0.1:1");
    ServerConfig b =
        config(
            "--name=b",
            "--initial-cluster=" + cluster,
            "--initial-advertise-peer-urls=http://127.0.0.1:2");
    assertThat(a.initialCluster().clusterId()).isEqualTo(b.initialCluster().clusterId());
    assertThat(a.initialCluster().memberIds()).doesNotHaveDuplicates().hasSize(3);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--nope | unknown flag --nope",
        "--name | --name needs a value",
        "stray | stray' isn't a flag",
        "-- | --' isn't a flag",
        "--max-txn-ops=x | --max-txn-ops must be a number, not 'x'",
        "--max-txn-ops=0 | --max-txn-ops must be from 1 to",
        "--listen-client-urls=https://a:1 | set --cert-file and --key-file, or --auto-tls",
        "--listen-metrics-urls=https://a:1 | set --cert-file and --key-file, or --auto-tls",
        "--listen-client-urls=unixs://a | set --cert-file and --key-file, or --auto-tls",
        "--listen-peer-urls=https://a:1 | set --peer-cert-file and --peer-key-file, or"
            + " --peer-auto-tls",
        "--listen-client-urls=a:1 | http://host:port",
        "--listen-client-urls=http://a | http://host:port",
        "--listen-client-urls=http://0.0.0.0:1 | --advertise-client-urls is required",
        "--balsa-peer-compression=gzip | never, not 'gzip'",
        "--balsa-bootstrap-quorum=2 | must be majority or all, not '2'",
        "--initial-cluster-state=old | must be new or existing, not 'old'",
        "--initial-cluster=other=http://a:1 | doesn't contain this member",
        "--initial-cluster=default=http://a:1 | --initial-advertise-peer-urls is",
        "--initial-cluster=nonsense | name=http://host:port",
        "--election-timeout=400 | 5 × heartbeatInterval",
        "--election-timeout=50001 | must be from 1 to 50000",
        "--force-new-cluster=perhaps | --force-new-cluster must be true or false",
        "--listen-peer-urls=http://a:1,unixs://b | set --peer-cert-file",
        "--grpc-keepalive-timeout=5 | must be a duration",
        "--auto-compaction-mode=never | must be periodic or revision, not 'never'",
        "--auto-compaction-retention=1x | must be a duration",
        "--auto-compaction-retention=1ms | must be 0 or at least 1s",
        "--metrics=all | must be basic or extensive",
        "--balsa-metrics-prefixes=/registry | must end with a slash",
        "--balsa-min-list-bytes-per-second=100 | must be a size of at least 1MiB",
        "--balsa-snapshot-bytes-per-second=50 | needs a unit, as in 50MiB",
        "--balsa-memory=256 | needs a unit, as in 256MiB",
        "--balsa-client-cert-allowed-cn=a | keeps nobody out",
        "--balsa-min-list-bytes-per-second=off | or unlimited to disable pacing",
        "--listen-metrics-urls=a:1 | http://host:port",
        "--balsa-console=yes | must be client, metrics or off, not 'yes'",
        "--balsa-console=metrics | requires --listen-metrics-urls",
      })
  void invalidFlagFailsWithOneLineMessage(String flag, String message) {
    assertThatThrownBy(() -> config(flag))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message)
        .message()
        .hasLineCount(1);
  }

  @Test
  void retentionWithoutUnitIsNumberOfHoursOrRevisions() {
    assertThat(config().autoCompaction()).isEqualTo(AutoCompactionConfig.OFF);
    assertThat(config("--auto-compaction-retention=8").autoCompaction().period())
        .isEqualTo(Duration.ofHours(8));
    assertThat(config("--auto-compaction-retention=30m").autoCompaction().period())
        .isEqualTo(Duration.ofMinutes(30));
    assertThat(
            config("--auto-compaction-mode=revision", "--auto-compaction-retention=1000")
                .autoCompaction())
        .isEqualTo(new AutoCompactionConfig(Duration.ZERO, 1000));
  }

  @ParameterizedTest
  @CsvSource({
    "--config-file, etcd.yml",
    "--discovery-srv, example.org",
    "--discovery-endpoints, localhost:2379",
    "--enable-distributed-tracing, true"
  })
  void flagOfTheProgramIsRefusedWithoutIt(String flag, String value) {
    assertThatThrownBy(() -> config(flag + "=" + value))
        .isInstanceOf(UsageException.class)
        .hasMessageContainingAll(flag, "io.balsa:balsa-kv-cli");
  }

  @Test
  void limitsAreInclusive() {
    assertThat(config("--max-txn-ops=1").txnOpsMax()).isEqualTo(1);
    assertThat(config("--election-timeout=500").raft().electionTimeout())
        .isEqualTo(Duration.ofMillis(500));
    assertThat(config("--election-timeout=50000").raft().electionTimeout())
        .isEqualTo(Duration.ofSeconds(50));
    assertThat(config("--max-concurrent-streams=4294967295").clientPort().concurrentStreamsMax())
        .isEqualTo(Integer.MAX_VALUE);
    assertThat(config("--snapshot-catchup-entries=0").raft().keepEntries()).isZero();
  }

  @Test
  void durationsFollowGoSyntax() {
    assertThat(GoDuration.parse("1h30m")).isEqualTo(Duration.ofMinutes(90));
    assertThat(GoDuration.parse("1.5s")).isEqualTo(Duration.ofMillis(1500));
    assertThat(GoDuration.parse("0")).isEqualTo(Duration.ZERO);
    for (String wrong : List.of("", "5", "-1s", "1x", "s", "1s ", "999999999h")) {
      assertThatThrownBy(() -> GoDuration.parse(wrong))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  private static ServerConfig config(String... args) {
    return ServerConfig.of(Flags.parse(Arrays.asList(args), new TreeMap<>()));
  }
}

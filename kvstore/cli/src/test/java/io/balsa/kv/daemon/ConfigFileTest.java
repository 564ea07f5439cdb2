package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.TlsFlags;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ConfigFileTest {
  @TempDir private Path dir;

  private Flags flags(String content) throws IOException {
    return flags(content, "balsa", "");
  }

  /** @param beside flags and assignments of variables, separated by spaces */
  private Flags flags(String content, String program, String beside) throws IOException {
    Path file = Files.writeString(dir.resolve("etcd.yml"), content);
    List<String> args = new ArrayList<>(List.of("--config-file=" + file));
    TreeMap<String, String> environment = new TreeMap<>(Map.of("BALSA_PROGRAM", program));
    for (String setting : beside.split(" ", -1)) {
      if (setting.startsWith("--")) {
        args.add(setting);
      } else if (!setting.isEmpty()) {
        environment.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
      }
    }
    return Flags.parse(args, environment);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          etcd  | name: a | --balsa-backup-url=off | balsa-backup-url | off
          etcd  | name: a | ETCD_BALSA_BACKUP_URL=off | balsa-backup-url | off
          balsa | balsa-self-repair: no | --balsa-self-repair=0 | balsa-self-repair | false
          etcd  | initial-cluster-state: new | ETCD_INITIAL_CLUSTER_STATE=existing | initial-cluster-state | existing
          etcd  | initial-cluster: a=x | ETCD_INITIAL_CLUSTER_STATE=existing ETCD_INITIAL_CLUSTER=b=y | initial-cluster | b=y
          etcd  | initial-cluster: a=x | ETCD_INITIAL_CLUSTER_STATE=new ETCD_INITIAL_CLUSTER=b=y | initial-cluster | a=x
          balsa | name: a | ETCD_MAX_TXN_OPS=9 | max-txn-ops | 9
          etcd  | name: a | ETCD_MAX_TXN_OPS=9 --proxy=on --client-cert-auth=false | max-txn-ops | 128
          balsa | name: a | --client-cert-auth | client-cert-auth | true
          etcd  | trusted-ca-file: ca | --client-cert-auth | trusted-ca-file | ca
          balsa | data-dir: a | ETCD_NAME=host ETCD_DATA_DIR=b | name | default
          balsa | data-dir: a | ETCD_NAME=host ETCD_DATA_DIR=b | data-dir | a
          etcd  | data-dir: a | --data-dir=b | data-dir | a
          etcd  | name: a | --data-dir=b | data-dir | b
          """)
  void settingBesideFileHasThisEffect(
      String program, String content, String beside, String flag, String value) throws IOException {
    assertThat(flags(content, program, beside).get(flag)).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          etcd  | balsa-backup-url: off | ETCD_BALSA_BACKUP_URL=file:///a | ETCD_BALSA_BACKUP_URL contradicts balsa-backup-url in line 1
          balsa | max-txn-ops: 8 | --max-txn-ops=9 | --max-txn-ops contradicts max-txn-ops in line 1
          etcd  | name: a | ETCD_TRUSTED_CA_FILE=ca | ETCD_TRUSTED_CA_FILE can't stand beside
          etcd  | name: a | --force-new-cluster | --force-new-cluster can't stand beside
          balsa | data-dir: a | --name=b | --name can't stand beside
          """)
  void settingBesideFileIsRefused(String program, String content, String beside, String message) {
    assertThatThrownBy(() -> flags(content, program, beside))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message);
  }

  @Test
  void memberNeverLeavesTheDefaultDirectoryThatHasItsData() throws IOException {
    Files.createDirectories(dir.resolve("m.etcd/member"));
    String content = "name: " + dir.resolve("m");
    Flags ignoring = flags(content, "etcd", "ETCD_DATA_DIR=b");
    assertThat(ignoring.given("data-dir")).isEmpty();
    assertThat(ignoring.warnings()).singleElement().asString().endsWith(": ETCD_DATA_DIR");
    assertThatThrownBy(() -> flags(content, "balsa", "ETCD_DATA_DIR=b"))
        .hasMessageContaining("m.etcd has a member's data");
  }

  /** The keys and values of the sample file that etcd's documentation recommends. */
  @Test
  void commonKeysAreAccepted() throws Exception {
    ServerConfig config =
        ServerConfig.of(
            flags(
                """
                # comment
                name: 'default'
                data-dir:
                snapshot-count: 10000
                quota-backend-bytes: 0
                listen-client-urls: http://localhost:2379,http://localhost:2479
                advertise-client-urls: "http://localhost:2379"
                cors:
                discovery:
                discovery-fallback: 'proxy'
                strict-reconfig-check: no
                proxy: 'off'
                proxy-failure-wait: 5000
                proxy-read-timeout: 0
                client-transport-security:
                  cert-file:
                  client-cert-auth: false
                peer-transport-security:
                logger: zap
                log-outputs: [stderr]
                auto-compaction-mode: periodic
                auto-compaction-retention: "1"
                grpc-keepalive-timeout: 7000000000
                """));
    assertThat(config.urls().listenClient())
        .hasSize(2)
        .contains(URI.create("http://localhost:2479"));
    assertThat(config.memberRules().strict()).isFalse();
    assertThat(config.autoCompaction().period()).isEqualTo(Duration.ofHours(1));
    assertThat(config.clientPort().keepAliveTimeout()).isEqualTo(Duration.ofSeconds(7));
  }

  @Test
  void keysInSectionsCorrespondToFlags() throws Exception {
    Path file =
        Files.writeString(
            dir.resolve("sections.yml"),
            """
            client-transport-security: {cert-file: c, client-cert-auth: true, allowed-hostname: [a, b]}
            peer-transport-security: {cert-file: p, allowed-cn: [x], skip-client-san-verification: yes}
            socket-options: {reuse-port: true}
            discovery-config:
              token: t
              client: {endpoints: [e1, e2], secure: {cacert: ca}, auth: {username: u, password: w}}
            """);
    Map<String, String> values = new TreeMap<>();
    ConfigFile.read(file, Assertions::fail)
        .forEach((flag, setting) -> values.put(flag.name(), setting.value()));
    assertThat(values)
        .isEqualTo(
            Map.ofEntries(
                Map.entry("cert-file", "c"),
                Map.entry("client-cert-auth", "true"),
                Map.entry("client-cert-allowed-hostname", "a,b"),
                Map.entry("peer-cert-file", "p"),
                Map.entry("peer-cert-allowed-cn", "x"),
                Map.entry("peer-skip-client-san-verification", "true"),
                Map.entry("socket-reuse-port", "true"),
                Map.entry("discovery-token", "t"),
                Map.entry("discovery-endpoints", "e1,e2"),
                Map.entry("discovery-cacert", "ca"),
                Map.entry("discovery-user", "u"),
                Map.entry("discovery-password", "w")));
  }

  @Test
  void everyKeyOfEtcdIsKnown() throws Exception {
    List<String> keys =
        Files.readAllLines(Path.of("src/test/resources/etcd/config-keys-3.7.4.txt")).stream()
            .filter(line -> !line.startsWith("#"))
            .toList();
    assertThat(keys).hasSizeGreaterThan(110);
    for (String key : keys) {
      int levels = key.split("\\.").length;
      String content = "{" + key.replace(".", ": {") + ": null" + "}".repeat(levels);
      Path file = Files.writeString(dir.resolve("key.yml"), content);
      assertThatCode(() -> ConfigFile.read(file, Assertions::fail))
          .as(key)
          .doesNotThrowAnyException();
    }
  }

  @Test
  void clientSectionRestrictsCommonNames() throws Exception {
    TlsFlags tls =
        ServerConfig.of(
                flags(
                    """
                    client-transport-security:
                      cert-file: c
                      key-file: k
                      trusted-ca-file: ca
                      allowed-cn: [ada, bob]
                      skip-client-san-verification: true
                    """))
            .clientTls();
    assertThat(tls.allowedNames()).containsExactly("ada", "bob");
  }

  @Test
  void sectionsForTlsAreHonoured() throws Exception {
    ServerConfig config =
        ServerConfig.of(
            flags(
                """
                listen-client-urls: https://localhost:2379
                client-transport-security: {cert-file: c, key-file: k, trusted-ca-file: ca}
                peer-transport-security: {auto-tls: true}
                """));
    assertThat(config.clientTls().certificate())
        .contains(new TlsFlags.KeyFiles(Path.of("c"), Path.of("k")));
    assertThat(config.clientTls().requiresClientCertificate()).isTrue();
    assertThat(config.peerTls().isSelfSigned()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "max-txn-ops: x | --max-txn-ops must be a number, not 'x' (from max-txn-ops in line 2 of ",
        "max-txn-ops: 1.5 | must be a number, not '1.5'",
        "balsa-leader-priority: 010 | without a leading zero",
        "name: [a | line 3 of FILE: invalid YAML",
        "name: {a: b} | line 2 of FILE: name must be a single value or a list",
        "client-transport-security: x | client-transport-security must contain lines of the form",
        "socket-options: &a {<<: *a} | must contain lines of the form",
        "pre-vote: false | --pre-vote=false isn't supported: pre-vote is always on",
        "balsa-self-repiar: false | line 2 of FILE: unknown key balsa-self-repiar",
        "peer-transport-security: {alowed-cn: a} | unknown key peer-transport-security.alowed-cn",
        "client-transport-secruity: {auto-tls: true} | unknown key client-transport-secruity",
        "client_cert_auth: true | unknown key client_cert_auth",
        "tls-min-verison: TLS1.3 | unknown key tls-min-verison",
        "client-transport-security: {ca-file: a} | unknown key client-transport-security.ca-file",
        "PeerTLSInfo: {CRLFile: f} | use peer-transport-security",
        "discovery-config: {client: {auth: {token: t}}} | set username and password instead",
      })
  void errorNamesKeyAndLine(String line, String message) {
    assertThatThrownBy(() -> ServerConfig.of(flags("data-dir: a\n" + line + "\n")))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message.replace("FILE", dir.resolve("etcd.yml").toString()))
        .message()
        .hasLineCount(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          quota-backend-bytes: 8.589934592e+09 | quota-backend-bytes | 8589934592
          grpc-keepalive-timeout: 5e+09 | grpc-keepalive-timeout | 5000000000ns
          Name: 1e3 | name | 1e3
          name: ~ | name | default
          {name: a, name: b} | name | b
          {client-transport-security: {key-file: a}, key-file: b} | key-file | a
          {tls: &t {key-file: k}, peer-transport-security: {<<: *t}} | peer-key-file | k
          """)
  void formsOfYamlAreUnderstood(String content, String flag, String value) throws IOException {
    assertThat(flags(content).get(flag)).isEqualTo(value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nmae: x",
        "help: true",
        "ca-file: ~",
        "peer-transport-security: {ca-file: a, peer-client-cert-auth: true, trusted-ca-file: a}",
        "name: a\nname: b"
      })
  void ignoredKeyCausesWarning(String content) throws IOException {
    assertThat(flags(content).warnings()).last().asString().contains("in line 1 of", "is ignored");
  }

  @ParameterizedTest
  @ValueSource(strings = {"7", "604800", "6.048e+05", "6m", "500us", "7d"})
  void retentionNeedsAClearUnit(String retention) {
    String content = "balsa-backup-url: off\nbalsa-backup-retention: " + retention;
    assertThatThrownBy(() -> ServerConfig.of(flags(content)))
        .hasMessageContaining("168h for a week");
  }

  @Test
  void missingFileIsReported() {
    assertThatThrownBy(() -> Flags.parse(List.of("--config-file=/nope.yml"), new TreeMap<>()))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("can't read the file")
        .hasMessageContaining("/nope.yml");
  }
}

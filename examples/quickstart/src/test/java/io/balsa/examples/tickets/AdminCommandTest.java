package io.balsa.examples.tickets;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.server.AdminCommand;
import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.transport.netty.NettyNetwork;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code examples/bin/raft-admin}. */
@Timeout(120)
@Tag("slow")
class AdminCommandTest {
  private final String seeds = "n1=127.0.0.1:" + FreePorts.take();

  @Test
  void exitCodesFollowTheCluster(@TempDir Path dir) {
    assertThat(run(1, "--timeout=0 SEEDS bootstrap")).contains("not finished");
    try (var server =
        RaftServer.builder("n1", dir, seeds)
            .groups((name, state) -> JobLeases.hosting().apply(state), 1)
            .allowLocalAdministration()
            .start()) {
      assertThat(json(3).get("pending").getAsString()).contains("belongs to no cluster");
      assertThat(json(3).get("diagnosis").toString()).contains("\"cause\":\"NO_HOST_ANSWERS\"");
      run(0, "SEEDS bootstrap");
      long cluster = server.identity().cluster();
      run(0, "SEEDS bootstrap");
      assertThat(server.identity().cluster()).isEqualTo(cluster);

      assertThat(run(0, "SEEDS create-group own")).contains("await-ready");
      run(0, "SEEDS await-ready");
      assertThat(run(0, "SEEDS status")).containsPattern("own +n1 +n1 +n1");
      assertThat(json(0).getAsJsonArray("groups").get(2).toString())
          .isEqualTo(
              "{'name':'own','places':['n1'],'ready':['n1'],'leader':'n1','deletedAt':null,"
                  .concat("'versions':{'finalized':1,'members':{'n1':1}},")
                  .concat("'pinnedLeader':null,'health':'HEALTHY','problems':[],'diagnosis':[]}")
                  .replace('\'', '"'));
      run(0, "SEEDS transfer-leadership own n1");
      run(0, "SEEDS drain n1");
      assertThat(json(0).toString()).contains("\"isDrained\":true", "\"pinnedLeader\":\"n1\"");
      run(0, "SEEDS unpin-leader own");
      run(0, "SEEDS undrain n1");
      assertThat(run(0, "SEEDS snapshot own")).contains("done");
      assertThat(run(0, "SEEDS status")).doesNotContain("drained", "pinned");
      assertThat(run(1, "SEEDS release-name own")).contains("no deleted group");
      assertThat(run(1, "SEEDS remove-host n9")).contains("Nothing was changed (NO_SUCH_HOST)");
      run(0, "SEEDS set-replicas --group=own 1");
      assertThat(run(1, "SEEDS delete-former-data n1 ../log")).contains("no former data named");
      run(0, "SEEDS repair-group own");
      assertThat(run(0, "SEEDS recover")).contains("recovered: []");
      assertThat(run(1, "SEEDS restore-group own")).contains("has no archive");
      assertThat(run(1, "SEEDS delete-group status")).contains("there is no group status");
      run(0, "SEEDS delete-group own");
      assertThat(run(1, "SEEDS undelete-group own 2999-01-01T00:00:00Z")).contains("since then");
      run(0, "SEEDS undelete-group own");
    }
  }

  /** The wildcard address is outside loopback, but leads to this machine. */
  @Test
  void plaintextOutsideLoopbackIsAChoice(@TempDir Path dir) {
    String outside = seeds.replace("127.0.0.1", "0.0.0.0");
    RaftServer.Builder builder = RaftServer.builder("n1", dir, outside);
    assertThatThrownBy(builder::start)
        .hasMessageContainingAll("NettyNetwork.tls", "NettyNetwork.plaintext");
    assertThat(dir).isEmptyDirectory();
    try (var _ = builder.network(NettyNetwork.plaintext()).start()) {
      assertThat(run(2, outside + " status")).contains("--cacert", "--plaintext");
      assertThat(run(3, "--plaintext " + outside + " status")).contains("belongs to no cluster");
    }
  }

  @Test
  void localClientAdministersOnlyIfAllowed(@TempDir Path dir) {
    try (var _ = RaftServer.builder("n1", dir, seeds).start()) {
      assertThat(run(1, "SEEDS bootstrap")).contains("allowAdministration");
    }
  }

  @Test
  void holdersAreListedAndRevoked(@TempDir Path dir) {
    try (var server =
        RaftServer.builder("n1", dir, seeds)
            .group("job-leases", JobLeases.hosting())
            .allowAdministration(client -> true)
            .start()) {
      server.admin().bootstrap();
      LockHold hold = server.locks().acquire("a\n\033[2J\177\u202e").join();
      JobLeases jobs = JobLeases.of(server.group("job-leases"));
      assertThat(jobs.acquire("report", "secret", Duration.ofHours(23), Duration.ZERO).join())
          .isTrue();
      String pid = Long.toString(ProcessHandle.current().pid());

      assertThat(run(0, "SEEDS locks"))
          .hasLineCount(2)
          .matches("[ -~\\r\\n]*")
          .contains("\"a\\n\\u001B[2J\\u007F\\u202E\"", pid, Thread.currentThread().getName());
      assertThat(run(0, "SEEDS locks --json b").strip()).isEqualTo("[]");
      JsonObject lock = first("SEEDS locks --json");
      assertThat(lock.get("host").getAsString()).isNotEmpty();
      String name = lock.get("name").getAsString();
      run(1, "SEEDS revoke-lock " + name + " 7");
      run(0, "SEEDS revoke-lock " + name + " " + lock.get("token"));
      hold.lost().join();

      assertThat(run(0, "SEEDS job-leases")).contains("report", pid).doesNotContain("secret");
      run(0, "SEEDS revoke-job-lease report " + first("SEEDS job-leases --json").get("id"));
      assertThat(run(0, "SEEDS job-leases")).hasLineCount(1);
    }
  }

  private JsonObject first(String line) {
    return JsonParser.parseString(run(0, line)).getAsJsonArray().get(0).getAsJsonObject();
  }

  @ParameterizedTest
  @CsvSource({
    "0, --help, Usage",
    "0, --help, reverted",
    "0, restore-group --help, ENDPOINTS restore-group [OPTIONS] GROUP [TIME] [TIMELINE]",
    "2, status, ENDPOINTS",
    "2, SEEDS, Missing required subcommand",
    "2, SEEDS status --timeout=-1, negative",
    "2, --timeout=-1 SEEDS status, negative",
    "2, SEEDS add-host n4, HOST:PORT",
    "2, SEEDS status --jsno, Unknown option: '--jsno'",
    "2, --timeout=0 SEEDS bootstrap --json, Unknown option: '--json'",
    "2, SEEDS set-replicas 10, must be 1 to 9",
    "2, SEEDS restore-group a yesterday, yesterday",
    "2, no-port status, host:port",
    "2, --plaintext --cert=a SEEDS status, either",
    "2, --cert=a SEEDS status, TLS needs",
    "2, --cert=missing --key=missing --cacert=missing SEEDS status, missing"
  })
  void usageIsCheckedWithoutACluster(int code, String line, String advice) {
    assertThat(run(code, line)).contains(advice);
  }

  private JsonObject json(int code) {
    return JsonParser.parseString(run(code, "SEEDS status --json")).getAsJsonObject();
  }

  private String run(int code, String line) {
    var output = new ByteArrayOutputStream();
    var stream = new PrintStream(output, true, UTF_8);
    int actual = AdminCommand.run(List.of(line.replace("SEEDS", seeds).split(" ")), stream, stream);
    assertThat(actual).as(output.toString(UTF_8)).isEqualTo(code);
    return output.toString(UTF_8);
  }
}

package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.server.KvServer;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.Tuning;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.Outcome;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.LogStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** The only voter of a store, with a client that is root. It advertises the default URLs, so that its files contain no others. */
final class StoreMember implements AutoCloseable {
  static final String PASSWORD = "kept";
  static final Duration PATIENCE = Duration.ofMinutes(1);
  static final long SEGMENT_BYTES = 256 << 10;

  private static final MemberEnvironment SMALL_LOG =
      new MemberEnvironment() {
        @Override
        public LogStore log(Path dir) {
          return FileLogStore.on(Disk.ofSystemWithoutFlush(), dir, SEGMENT_BYTES);
        }
      };

  final KvServer server;
  final String endpoint = "http://" + FreePorts.HOST + ":" + FreePorts.take();
  final StoreClient client;

  StoreMember(Path dataDir) {
    this(dataDir, Tuning.NONE);
  }

  StoreMember(Path dataDir, Tuning tuning, String... moreFlags) {
    List<String> flags = new ArrayList<>(List.of(moreFlags));
    flags.addAll(
        List.of(
            "--data-dir=" + dataDir,
            "--listen-client-urls=" + endpoint,
            "--listen-peer-urls=http://" + FreePorts.HOST + ":" + FreePorts.take(),
            "--advertise-client-urls=http://localhost:2379",
            "--initial-advertise-peer-urls=http://localhost:2380",
            "--balsa-memory=64MiB",
            "--balsa-self-repair=false",
            "--strict-reconfig-check=false"));
    ServerConfig config =
        ServerConfig.of(Flags.parse(flags, new TreeMap<>()), Disk.ofSystem(), tuning);
    server = KvServer.start(config, SMALL_LOG);
    client =
        StoreClient.builder(List.of(endpoint)).timeout(PATIENCE).user("root", PASSWORD).build();
    Await.done(server.ready());
  }

  /** Commits commands in protobuf's text format, one per line, and asserts that each one succeeds. Returns the last index. */
  long commit(String commands) {
    long index = 0;
    for (String line : commands.lines().toList()) {
      KvCommand.Builder command = KvCommand.newBuilder();
      try {
        TextFormat.merge(line, command);
      } catch (TextFormat.ParseException e) {
        throw new IllegalArgumentException(line, e);
      }
      var outcome =
          (Outcome.Committed<?>) server.node().propose(CommandCodec.encode(command)).join();
      assertThat(outcome.result()).as(line).isInstanceOf(KvResult.Ok.class);
      index = outcome.id().index();
    }
    return index;
  }

  /** Returns the field of a command that makes root its caller. */
  String asRoot() {
    long revision =
        client.auth().authStatus(AuthStatusRequest.getDefaultInstance()).getAuthRevision();
    return "caller { user: 'root' auth_revision: " + revision + " }";
  }

  @Override
  public void close() {
    client.close();
    server.close();
  }
}

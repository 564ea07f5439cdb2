package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.server.wire.ClientWire.WireOutcomes;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.server.wire.ClientWire.WireResponse;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.storage.rocksdb.log.RocksLogStore;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.storage.rocksdb.state.View;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/** An application of the library with one host, in virtual time. It has a map, a journal in RocksDB, job leases and locks. */
final class Application {
  static final String HOST = "a";
  static final List<String> GROUPS = List.of("map", "journal", "jobs", "balsa.locks");
  static final Duration PATIENCE = Duration.ofMinutes(1);

  final ManualRuntime runtime;
  final MemoryNetwork network;
  private final Map<String, RaftNode<?>> nodes = new TreeMap<>();

  /** The stores of the log. */
  enum Log {
    FILES,
    ROCKSDB;

    LogStore open(Path dir) {
      return this == FILES ? FileLogStore.at(dir, 64 << 10) : RocksLogStore.at(dir);
    }

    /** The name of the kept directory. */
    String server() {
      return "server-" + name().toLowerCase(Locale.ROOT);
    }
  }

  public record Item(String name, long count, List<String> tags) {}

  /** Appends each command. Results and queries return all of them. */
  private static final class Journal extends RocksStateMachine<Bytes> {
    Journal(Path directory) {
      super(directory);
    }

    @Override
    protected Bytes apply(Batch db, Bytes command) {
      db.put(Bytes.ofLong(db.scan(Bytes.EMPTY, Bytes.EMPTY, 100).size()), command);
      return query(db, Bytes.EMPTY);
    }

    @Override
    protected Bytes query(View db, Bytes query) {
      StringJoiner commands = new StringJoiner(",");
      db.forEach(Bytes.EMPTY, (position, command) -> commands.add(command.toUtf8()));
      return Bytes.utf8(commands.toString());
    }
  }

  /** @param day when the application starts. Also the seed, so that another day has other ids */
  Application(int day) {
    runtime = new ManualRuntime(day);
    runtime.advance(Duration.ofDays(day));
    network = new MemoryNetwork(runtime);
  }

  /** Returns the host without groups. */
  RaftServer.Builder host(Path dir) {
    return RaftServer.builder(HOST, dir, HOST + "=" + HOST)
        .network(network)
        .environment(runtime, Disk.ofSystemWithoutFlush())
        .logStore(Log.FILES::open)
        .replicas(1)
        .allowAdministration(certificate -> true)
        .onOpen(nodes::put);
  }

  RaftServer.Builder server(Path dir, Log log) {
    return host(dir)
        .logStore(log::open)
        .group("map", ReplicatedMap.hosting(String.class, Item.class))
        .group("journal", Journal::new)
        .group("jobs", JobLeases.hosting())
        .groups((name, directory) ->
            ReplicatedMap.hosting(String.class, String.class).apply(directory));
  }

  RaftClient connect(Transport.Dialer dialer) {
    Transport.Network only =
        new Transport.Network() {
          @Override
          public Transport transport(NodeId self, String endpoint) {
            throw new UnsupportedOperationException("a client has no transport");
          }

          @Override
          public Transport.Dialer dialer() {
            return dialer;
          }
        };
    return RaftClient.builder(HOST).network(only).runtime(runtime).connect();
  }

  /** Returns a dialer that adds its calls to a list. */
  Transport.Dialer recording(List<Exchange> calls) {
    Transport.Dialer dialer = network.dialer();
    return (endpoint, request, timeout) ->
        dialer
            .request(endpoint, request, timeout)
            .thenApply(response -> {
              calls.add(new Exchange(LibraryRecorder.topic(request), request, response));
              return response;
            });
  }

  /** Repeats recorded requests. */
  void assertSameResponses(List<Exchange> calls) throws IOException {
    Transport.Dialer dialer = network.dialer();
    for (Exchange call : calls) {
      Bytes response = runtime.join(dialer.request(HOST, call.request(), PATIENCE));
      assertThat(meaning(call.request(), response))
          .as("the response to %s", call.topic())
          .isEqualTo(meaning(call.request(), call.response()));
    }
  }

  /** Returns the parts of a response that don't depend on the moment. */
  private static List<?> meaning(Bytes request, Bytes encoded) throws IOException {
    WireResponse response = WireResponse.parseFrom(encoded.toByteArray());
    ByteString result = response.getCommitted().getResult();
    Object content =
        switch (WireRequest.parseFrom(request.toByteArray()).getKind()) {
          case ADMINISTER -> "";
          case PROPOSE ->
              WireOutcomes.parseFrom(result).getOutcomesList().stream()
                  .map(outcome -> List.of(outcome.getOutcomeCase(), outcome.getApplied()))
                  .toList();
          default -> result;
        };
    return List.of(response.getCluster(), response.getOutcomeCase(), content);
  }

  void takeSnapshots() {
    nodes.values().stream()
        .filter(node -> !node.stopped().isDone())
        .forEach(node -> runtime.join(node.takeSnapshot()));
  }

  static ReplicatedMap<String, Item> map(RaftService service) {
    return ReplicatedMap.of(service.group("map"), String.class, Item.class);
  }

  /** Describes the state, in lines for {@link Kept#assertObserved}. Their form must not change. */
  List<String> content(RaftService service) {
    List<String> lines = new ArrayList<>();
    runtime.join(map(service).all()).forEach((key, item) -> lines.add("map " + key + " " + item));
    for (ReadMode mode : List.of(ReadMode.LINEARIZABLE, ReadMode.LEASE, ReadMode.LOCAL)) {
      lines.add(
          "journal " + runtime.join(service.group("journal").query(mode, Bytes.EMPTY)).toUtf8());
    }
    for (String election : List.of("election1", "election2")) {
      lines.add("leader " + runtime.join(service.locks().leader(election)).orElse("none"));
    }
    service.admin().status().groups().stream()
        .filter(group -> !group.isDeleted())
        .map(group -> "group " + group.name())
        .sorted()
        .forEach(lines::add);
    return lines;
  }

  /** Makes each kind of request, and describes the results. The requests must not change either. */
  List<String> converse(RaftClient client) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "appended " + runtime.join(client.group("journal").propose(Bytes.utf8("last"))).toUtf8());
    lines.add(
        "replaced " + runtime.join(map(client).put("changed", new Item("last", 3, List.of()))));
    client.admin().createGroup("created-last");
    client.admin().awaitReady(PATIENCE);
    lines.addAll(content(client));
    return lines;
  }
}

package io.balsa.examples.bench.raft.trial;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Digests;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Balsa's {@link RaftServer} and {@link RaftClient}, with their defaults. */
final class BalsaTrio implements Trio {
  private static final String GROUP = "map";

  enum Variant {
    /** A state machine whose commands are plain bytes, like those of the other libraries. */
    BYTES,
    /** Like {@link #BYTES}, but the replicas don't compare digests. */
    NO_DIGESTS,
    /** A {@link ReplicatedMap}, which encodes calls as JSON, and returns the previous value. */
    OBJECTS
  }

  private final Variant variant;
  private final String seeds;

  BalsaTrio(Variant variant, Path dir, List<Integer> ports) {
    this.variant = variant;
    this.seeds =
        ports.stream()
            .map(port -> "n" + port + "=127.0.0.1:" + port)
            .collect(Collectors.joining(","));
    List<RaftServer> servers = ports.stream().map(port -> start("n" + port, dir)).toList();
    servers.get(0).admin().bootstrap();
    servers.get(0).admin().awaitReady(DEADLINE);
  }

  private RaftServer start(String name, Path dir) {
    return RaftServer.builder(name, dir.resolve(name), seeds)
        .compareReplicas(variant != Variant.NO_DIGESTS)
        .group(
            GROUP,
            variant == Variant.OBJECTS
                ? ReplicatedMap.hosting(Integer.class, Bytes.class)
                : unused -> new MapMachine())
        .start();
  }

  @Override
  public Client connect() {
    RaftGroup group = RaftClient.builder(seeds).connect().group(GROUP);
    return variant == Variant.OBJECTS
        ? new MapClient(ReplicatedMap.of(group, Integer.class, Bytes.class))
        : new BytesClient(group);
  }

  private record BytesClient(RaftGroup group) implements Client {
    @Override
    public CompletableFuture<?> put(int key, byte[] value) {
      return group.propose(Bytes.wrap(Trio.encode(key, value)));
    }

    @Override
    public void subscribe(int key, Runnable listener) {
      group
          .events()
          .key(Bytes.ofLong(key))
          .subscribe(event -> listener.run(), () -> {})
          .started()
          .join();
    }
  }

  private record MapClient(ReplicatedMap<Integer, Bytes> map) implements Client {
    @Override
    public CompletableFuture<?> put(int key, byte[] value) {
      return map.put(key, Bytes.wrap(value));
    }

    @Override
    public void subscribe(int key, Runnable listener) {
      map.events().key(key).subscribe(event -> listener.run(), () -> {}).started().join();
    }
  }

  /** Stores each value, and publishes it. */
  private static final class MapMachine implements StateMachine<Bytes> {
    private final Map<Long, Bytes> values = new TreeMap<>();
    private @Nullable CommandContext context;

    @Override
    public void attach(CommandContext context) {
      this.context = context;
    }

    @Override
    public Bytes apply(EntryId id, Bytes command) {
      Bytes value = command.slice(Long.BYTES);
      values.put(command.getLong(0), value);
      Objects.requireNonNull(context).publish(command.slice(0, Long.BYTES), value);
      return Bytes.EMPTY;
    }

    @Override
    public Optional<LongSupplier> captureDigest(int version) {
      Map<Long, Bytes> captured = Map.copyOf(values);
      return Optional.of(() ->
          captured.entrySet().stream()
              .mapToLong(row -> Digests.combine(row.getKey(), Digests.of(row.getValue())))
              .sum());
    }

    @Override
    public Snapshot capture() {
      Map<Long, Bytes> captured = new TreeMap<>(values);
      return sink -> {
        sink.writeInt(captured.size());
        for (Map.Entry<Long, Bytes> entry : captured.entrySet()) {
          sink.writeLong(entry.getKey());
          sink.writeInt(entry.getValue().size());
          sink.write(entry.getValue().toByteArray());
        }
      };
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      values.clear();
      for (int left = snapshot.readInt(); left > 0; left--) {
        values.put(snapshot.readLong(), Bytes.wrap(snapshot.readNBytes(snapshot.readInt())));
      }
    }
  }
}

package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Digests;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import io.balsa.raft.testkit.world.World;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

/** Simulated servers with an account whose code can differ between the hosts. */
abstract class DivergingAccounts {
  static final String GROUP = "account";

  final World world = new World(1);
  final Servers servers = new Servers(world);
  final Map<String, Code> releases = new TreeMap<>();
  final Map<String, Account> accounts = new TreeMap<>();
  private final Map<String, RaftNode<?>> nodes = new TreeMap<>();
  final List<String> alarms = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  Code release = Code.CORRECT;
  Effect effect = Effect.RESULT;
  BiConsumer<String, RaftServer.Builder> settings = (host, builder) -> {};
  final Map<String, Long> digestSeconds = new TreeMap<>();
  final Set<String> failingDigests = new HashSet<>();

  /** Additional content that the account's snapshots write after the total, by host. */
  final Map<String, Snapshot> snapshotTails = new TreeMap<>();

  boolean digestsWrites;
  int digests;

  /** What a release does with a negative amount. */
  enum Code {
    CORRECT,
    EQUIVALENT,
    CHANGED,
    CLOCK,
    RANDOM,
    HASH_ORDER,
    REFUSING,
    FAILING
  }

  /** Where the account's total is visible to the divergence check: only in results, only in events, or only in the state. */
  enum Effect {
    RESULT,
    EVENT,
    STATE
  }

  /** An account whose snapshot bytes and refusal messages differ on each host. */
  class Account implements StateMachine<Bytes>, RaftNode.Aware {
    private final String host;
    private final Code code;
    private @Nullable CommandContext context;
    private long total;
    @Nullable RaftNode<?> node;

    Account(String host) {
      this.host = host;
      this.code = releases.getOrDefault(host, release);
    }

    @Override
    public void onNodeCreated(RaftNode<?> created) {
      node = created;
    }

    @Override
    public void attach(CommandContext value) {
      context = value;
    }

    @Override
    public Bytes apply(EntryId id, Bytes command) {
      long amount = command.getLong(0);
      if (amount == 0) {
        Objects.requireNonNull(context).publish(Bytes.EMPTY, Bytes.utf8(host));
        throw new CommandRefusedException(host + " has nothing to add");
      }
      total += amount > 0 ? amount : withdrawal(amount);
      if (effect == Effect.EVENT) {
        Objects.requireNonNull(context).publish(Bytes.EMPTY, Bytes.ofLong(total));
      }
      return Bytes.ofLong(effect == Effect.RESULT ? total : 0);
    }

    private long withdrawal(long amount) {
      return switch (code) {
        case CORRECT, EQUIVALENT -> amount;
        case CHANGED -> 0;
        case CLOCK -> world.now();
        case RANDOM -> random.nextInt();
        case HASH_ORDER -> {
          Set<Integer> fees = new HashSet<>(16 << Servers.FIRST.indexOf(host));
          fees.addAll(List.of(3, 17, 34));
          yield fees.iterator().next();
        }
        case REFUSING -> throw new CommandRefusedException("negative");
        case FAILING -> throw new ArithmeticException("negative");
      };
    }

    @Override
    public long digestResult(Bytes result) {
      if (result.getLong(0) == Long.MAX_VALUE) {
        throw new ArithmeticException("indigestible");
      }
      return Digests.of(result);
    }

    @Override
    public Bytes query(Bytes query) {
      return Bytes.ofLong(total);
    }

    @Override
    public OptionalLong digestWrites() {
      return digestsWrites
          ? OptionalLong.of(Digests.combine(total, code == Code.EQUIVALENT ? 1 : 0))
          : OptionalLong.empty();
    }

    @Override
    public Optional<LongSupplier> captureDigest(int version) {
      long captured = total;
      return effect != Effect.STATE
          ? Optional.empty()
          : Optional.of(() -> {
            digests++;
            if (failingDigests.contains(host)) {
              throw new NoClassDefFoundError("expected by the test");
            }
            world.sleep(digestSeconds.getOrDefault(host, 0L) * World.SECOND);
            return captured;
          });
    }

    @Override
    public Snapshot capture() {
      long captured = total;
      return out -> {
        out.writeLong(captured);
        out.writeUTF(host);
        snapshotTails.getOrDefault(host, sink -> {}).writeTo(out);
      };
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
      total = in.readLong();
    }
  }

  @AfterEach
  void closeWorld() {
    world.close();
  }

  void install() {
    world.onLoggedFailure(failure -> alarms.add(String.valueOf(failure.getMessage())));
    servers.declaredGroups = List.of();
    servers.settings =
        (host, builder) -> {
          builder
              .config(RaftConfig.builder().heartbeatInterval(Duration.ofMillis(200)).build())
              .group(GROUP, directory -> accounts.compute(host, (key, former) -> new Account(host)))
              .onOpen((group, node) -> {
                if (group.equals(GROUP)) {
                  nodes.put(host, node);
                }
              });
          settings.accept(host, builder);
        };
    Servers.FIRST.forEach(servers::start);
    servers.admin().bootstrap();
    servers.awaitReady();
    servers.add(GROUP, 100);
  }

  void withdraw() {
    servers.add(GROUP, -30);
    idle();
  }

  void idle() {
    world.sleep(8 * World.SECOND);
  }

  void restart(Code code, String... hosts) {
    servers.crash(hosts);
    for (String host : hosts) {
      releases.put(host, code);
      servers.start(host);
    }
  }

  void close(String... hosts) {
    Stream.of(hosts).map(this::startToClose).toList().forEach(world::join);
  }

  CompletableFuture<Boolean> startToClose(String host) {
    return servers.on(
        host,
        server -> {
          server.close();
          return true;
        });
  }

  RaftNode<?> node(String host) {
    return Objects.requireNonNull(nodes.get(host));
  }

  ClusterStatus.Group status() {
    return servers.admin().status().groups().stream()
        .filter(group -> group.name().equals(GROUP))
        .findAny()
        .orElseThrow();
  }

  String leader() {
    return status().leader().orElseThrow();
  }

  List<String> diverged() {
    String problems = status().problems().toString();
    return Servers.FIRST.stream()
        .filter(host -> problems.contains(host + " has diverged"))
        .toList();
  }

  long totalOn(String host) {
    return Objects.requireNonNull(accounts.get(host)).total;
  }

  CompletableFuture<Bytes> readAt(String host) {
    return servers.server(host).group(GROUP).query(ReadMode.LOCAL, Bytes.EMPTY);
  }

  void assertAllHostsServe(long total) {
    assertThat(Servers.FIRST).map(host -> world.join(readAt(host)).getLong(0)).containsOnly(total);
  }

  void assertRepairLeaves(long total) {
    servers.admin().repairGroup(GROUP);
    servers.awaitReady();
    assertThat(accounts.keySet()).map(this::totalOn).containsOnly(total);
  }
}

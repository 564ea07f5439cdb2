package io.balsa.kv.embedded;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.LoopbackPorts;
import io.balsa.kv.server.MemberEnvironment;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A complete store in this JVM, with one or more members on loopback ports. Any client of etcd can connect to it.
 * Thread-safe.
 *
 * <pre>{@code
 * try (EmbeddedStore store = EmbeddedStore.start()) {
 *   store.client().put("greeting", "hello").join();
 *   Client jetcd = Client.builder().endpoints(store.endpoints()).build();
 * }
 * }</pre>
 *
 * <p>By default, the store is temporary: it has free ports, doesn't wait for the disk, and deletes its files when it is
 * closed. With {@link Builder#dataDir}, the data is permanent, and acknowledged writes survive a power failure.
 */
public final class EmbeddedStore implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

  private final List<String> flags;
  private final long memoryBytes;
  private final StoreDirectory directory;
  private final LoopbackPorts ports;

  /** The members by number; null while a member is stopped. Guarded by {@code this}. */
  private final List<@Nullable EmbeddedMember> members = new ArrayList<>();

  private boolean isClosed;

  private EmbeddedStore(Builder builder) {
    this.flags = builder.flags;
    this.memoryBytes = builder.memoryBytes;
    this.directory = StoreDirectory.open(builder.dataDir);
    try {
      this.ports = directory.reservePorts(2 * builder.members);
    } catch (RuntimeException e) {
      directory.close();
      throw e;
    }
    IntStream.range(0, builder.members).forEach(i -> members.add(null));
  }

  /** Starts a temporary store with one member. */
  public static EmbeddedStore start() {
    return builder().start();
  }

  public static Builder builder() {
    return new Builder();
  }

  private synchronized void startAll() {
    IntStream.range(0, members.size()).forEach(i -> members.set(i, launch(i)));
    running().forEach(member -> member.awaitReady(START_TIMEOUT));
  }

  private EmbeddedMember launch(int number) {
    String peer = peerUrl(number);
    List<String> all =
        new ArrayList<>(
            List.of(
                "--name=m" + number,
                "--data-dir=" + dataDir(number),
                "--listen-client-urls=" + clientUrl(number),
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=" + initialCluster(),
                "--balsa-bootstrap-quorum=all",
                "--balsa-memory=" + memoryBytes,
                "--socket-reuse-port=" + ports.isShared()));
    all.addAll(flags);
    return EmbeddedMember.start(
        all, directory.isTemporary() ? MemberEnvironment.TEMPORARY : MemberEnvironment.SYSTEM);
  }

  private String initialCluster() {
    return IntStream.range(0, members.size())
        .mapToObj(i -> "m" + i + "=" + peerUrl(i))
        .collect(Collectors.joining(","));
  }

  private String clientUrl(int number) {
    return "http://127.0.0.1:" + ports.ports().get(2 * number);
  }

  private String peerUrl(int number) {
    return "http://127.0.0.1:" + ports.ports().get(2 * number + 1);
  }

  /** Returns the client URLs of all members, for example for jetcd. They also contain members that are stopped. */
  public List<URI> endpoints() {
    return IntStream.range(0, members.size()).mapToObj(i -> URI.create(clientUrl(i))).toList();
  }

  /** Returns the data directory of a member. */
  Path dataDir(int number) {
    return directory.member(number);
  }

  /** Returns the client of the first running member, which needs no network. It works until this member stops. */
  public synchronized StoreClient client() {
    return running().stream()
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("all members are stopped"))
        .client();
  }

  /** Stops a member as if its process had been asked to stop. Members are numbered from 0. Idempotent. */
  public synchronized void stopMember(int number) {
    EmbeddedMember member = members.set(number, null);
    if (member != null) {
      member.close();
    }
  }

  /**
   * Starts a stopped member again, with its data and its ports. Doesn't wait until it has caught up. Has no effect if the
   * member is running.
   */
  public synchronized void startMember(int number) {
    if (members.get(number) == null) {
      members.set(number, launch(number));
    }
  }

  private List<EmbeddedMember> running() {
    return members.stream().filter(Objects::nonNull).toList();
  }

  /** Stops all members, and deletes the files of a temporary store. Idempotent. */
  @Override
  public synchronized void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    running().forEach(EmbeddedMember::close);
    members.clear();
    ports.close();
    directory.close();
  }

  /** The settings of a store. */
  public static final class Builder {
    private static final int MEMBERS_MAX = 7;

    private int members = 1;
    private long memoryBytes = EmbeddedMember.MEMORY_BYTES_DEFAULT;
    private Optional<Path> dataDir = Optional.empty();
    private List<String> flags = List.of();

    private Builder() {}

    /** Sets the number of members, from 1 to 7. Use 3 for tests that stop a member. */
    public Builder members(int count) {
      if (count < 1 || count > MEMBERS_MAX) {
        throw new UsageException(
            "an embedded store has 1 to " + MEMBERS_MAX + " members, not " + count);
      }
      members = count;
      return this;
    }

    /** Makes the store permanent. The directory is created if necessary. The store keeps its ports. */
    public Builder dataDir(Path dir) {
      dataDir = Optional.of(dir);
      return this;
    }

    /**
     * Sets how many bytes of the application's heap each member may use: at least 32 MiB, and 64 MiB by default. A member
     * needs up to as much again outside the heap.
     */
    public Builder memory(long bytes) {
      memoryBytes = bytes;
      return this;
    }

    /** Adds flags of the program {@code balsa} for all members, for example {@code --auto-compaction-retention=1h}. */
    public Builder flags(String... more) {
      flags = List.of(more);
      return this;
    }

    /**
     * Starts the store and waits until all members are ready.
     *
     * @throws UsageException if a flag is invalid
     * @throws io.balsa.kv.model.StartupException if a member can't start
     */
    public EmbeddedStore start() {
      EmbeddedStore store = new EmbeddedStore(this);
      try {
        store.startAll();
        return store;
      } catch (RuntimeException | Error e) {
        store.close();
        throw e;
      }
    }
  }
}

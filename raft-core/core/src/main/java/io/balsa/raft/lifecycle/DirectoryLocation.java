package io.balsa.raft.lifecycle;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.identity.DirectoryStateCodec;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.bootstrap.DirectoryState;
import io.balsa.raft.spi.LogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Records the network endpoint at which a data directory is used, to detect that it was moved or copied (decision 86). A copy has
 * the ids of its original, and its logs name the original's peers, so only the operator can tell a move from a copy. A crash at
 * any step is safe. Blocks. Used by one thread at a time, which must hold the directory's lock.
 *
 * <pre>
 *          another endpoint, a move                            settle
 * SETTLED ──────────────────────────────────────► CONFINED ────────────► SETTLED
 *    └───────────────────────────► FORKING ──────────┘
 *          another endpoint, a fork      the log has the new cluster id
 * </pre>
 */
public final class DirectoryLocation {
  private static final String FILE = "location";
  private static final Pattern TEXT =
      Pattern.compile("(SETTLED|CONFINED|FORKING) ([0-9a-f]{16})\n([^\n]+)\n");

  private enum State {
    SETTLED,
    CONFINED,
    FORKING
  }

  /** @param fork the new cluster id while forking; otherwise 0 */
  private record Content(State state, long fork, String endpoint) {}

  /**
   * The operator's declaration that directories were moved or copied from the former endpoints. It applies only to blank
   * directories and to directories that last ran at one of these endpoints, so it can stay in a configuration without affecting a
   * later copy.
   *
   * @param fork the name of the separate cluster that copies become; empty for a move
   */
  public record Relocation(List<String> formerEndpoints, Optional<String> fork) {
    public static final Relocation NONE = new Relocation(List.of(), Optional.empty());

    public Relocation {
      formerEndpoints = List.copyOf(formerEndpoints);
    }
  }

  private final Disk disk;
  private final Path directory;

  /** Creates an instance that stores its state in the file {@code location} of this directory. */
  public DirectoryLocation(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /**
   * Records the endpoint, and gives a fork its cluster id. Call it at each start, before a host uses the log. A directory that
   * belongs to no cluster yet may run anywhere, but is {@linkplain #isConfined restricted to the configured endpoints} if a
   * relocation is declared.
   *
   * @throws InvalidConfigException if the directory has run at another endpoint, which the relocation doesn't name
   */
  public void arrive(NodeId self, String endpoint, Relocation declared, LogStore log)
      throws IOException {
    DirectoryState identity =
        log.readIdentity()
            .map(DirectoryStateCodec::decodeStored)
            .orElse(DirectoryState.unused(self, 0, 0));
    if (!identity.node().equals(self)) {
      return; // The host refuses this log.
    }
    Content before = read().orElse(null);
    Content now =
        identity.isDecided()
            ? next(before, endpoint, declared, identity.identity().cluster())
            : new Content(stateOfBlank(before, endpoint, declared), 0, endpoint);
    if (!now.equals(before)) {
      write(now);
    }
    if (now.state() == State.FORKING) {
      disk.force(directory); // An interrupted call may have written the file.
      log.writeIdentity(DirectoryStateCodec.encode(identity.forkedAs(now.fork())));
      write(new Content(State.CONFINED, 0, endpoint));
    }
  }

  /**
   * Returns the state of a directory that belongs to no cluster yet. During a relocation, it is also restricted to the configured
   * endpoints: it would otherwise learn the original hosts' endpoints from the copies, and pass them on.
   */
  private static State stateOfBlank(
      @Nullable Content before, String endpoint, Relocation declared) {
    boolean isAmongCopies =
        before != null && before.endpoint().equals(endpoint)
            ? before.state() != State.SETTLED
            : !declared.formerEndpoints().isEmpty();
    return isAmongCopies ? State.CONFINED : State.SETTLED;
  }

  private Content next(
      @Nullable Content before, String endpoint, Relocation declared, long cluster) {
    if (before == null && declared.fork().isPresent()) {
      throw new InvalidConfigException(
          directory.resolve(FILE)
              + " is missing, so the directory can't be forked. Copy all files of the original");
    } else if (before == null) {
      return new Content(State.CONFINED, 0, endpoint);
    } else if (before.endpoint().equals(endpoint)) {
      return before;
    } else if (!declared.formerEndpoints().contains(before.endpoint())) {
      throw new InvalidConfigException(
          ("%1$s last ran at %2$s, but is now started at %3$s. If the host has moved, and its original never runs again, call movedFrom(\"%2$s\") on its builder."
                  + " If this is a copy for a separate cluster, call forkedFrom(\"%2$s\", name)."
                  + " In Spring Boot, set balsa.raft.moved-from, or balsa.raft.forked-from and balsa.raft.fork-name."
                  + " In both cases, configure the present endpoints of all hosts."
                  + " No host was contacted")
              .formatted(directory, before.endpoint(), endpoint));
    } else if (before.state() == State.FORKING) {
      return new Content(State.FORKING, before.fork(), endpoint);
    }
    return declared
        .fork()
        .map(name -> new Content(State.FORKING, forkId(cluster, name), endpoint))
        .orElse(new Content(State.CONFINED, 0, endpoint));
  }

  /**
   * Derives the positive id of a fork, a separate cluster on copied directories, from the original id and the fork's name. All
   * copies thus agree on the id without communicating.
   */
  private static long forkId(long cluster, String name) {
    UUID hash = UUID.nameUUIDFromBytes(Bytes.utf8(cluster + " " + name).toByteArray());
    return Math.max(1, hash.getMostSignificantBits() >>> 1);
  }

  /** Returns whether the directory has last run at another endpoint, so that it may be a copy. Needs no log. */
  public boolean isElsewhere(String endpoint) throws IOException {
    return read().filter(content -> !content.endpoint().equals(endpoint)).isPresent();
  }

  /** Returns the host to which a log belongs; empty if it is new. */
  public static Optional<NodeId> ownerOf(LogStore log) {
    return log.readIdentity().map(DirectoryStateCodec::decodeStored).map(DirectoryState::node);
  }

  /** Returns the endpoint at which the directory has last run. */
  public Optional<String> endpoint() throws IOException {
    return read().map(Content::endpoint);
  }

  /**
   * Records a move to this endpoint, after which the host must contact only configured endpoints ({@link #isConfined}). For
   * programs that verify moves and create forks themselves, instead of calling {@link #arrive}.
   */
  public void confine(String endpoint) throws IOException {
    write(new Content(State.CONFINED, 0, endpoint));
  }

  /**
   * Returns whether the host must contact only configured endpoints. After a move or a copy, the endpoints in its logs may be
   * those of the original hosts.
   */
  public boolean isConfined() throws IOException {
    return read().filter(content -> content.state() != State.SETTLED).isPresent();
  }

  /** Allows the host to use the endpoints in its logs again. Call it once the cluster has replaced all former endpoints there. */
  public void settle(String endpoint) throws IOException {
    write(new Content(State.SETTLED, 0, endpoint));
  }

  private Optional<Content> read() throws IOException {
    Path file = directory.resolve(FILE);
    if (!disk.exists(file)) {
      return Optional.empty();
    }
    Matcher text = TEXT.matcher(Bytes.wrap(disk.read(file)).toUtf8());
    if (!text.matches()) {
      throw new IOException(
          file + " is invalid. Unless this directory is a copy, delete the file, and start again");
    }
    return Optional.of(
        new Content(
            State.valueOf(text.group(1)),
            Long.parseUnsignedLong(text.group(2), 16),
            text.group(3)));
  }

  private void write(Content content) throws IOException {
    String text =
        content.state()
            + " "
            + HostIdentity.format(content.fork())
            + "\n"
            + content.endpoint()
            + "\n";
    disk.replace(directory, FILE, Bytes.utf8(text).toByteArray());
  }
}

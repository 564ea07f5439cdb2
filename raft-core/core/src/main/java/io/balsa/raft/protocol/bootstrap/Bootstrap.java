package io.balsa.raft.protocol.bootstrap;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Founding;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import io.balsa.raft.protocol.bootstrap.DirectoryState.Ballot;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Decides to which cluster a directory belongs. The first hosts agree on a new {@link Cluster} by single-decree Paxos
 * (Lamport, "Paxos Made Simple", §2). Every other directory joins the first cluster that announces itself as decided.
 * Deterministic; not thread-safe.
 */
public final class Bootstrap {
  /*
   * Hosts exchange their whole durable states, so one message serves as prepare, promise, accept and decision. Each state is
   * a fact about the past, so lost, late and repeated ones do no harm.
   *
   * The decision names the founders' directories, and only these may vote in a new group. A host that loses its disk therefore
   * never votes as if it were new. With BootstrapQuorum.ALL, each first host has accepted the decision, and so one remaining
   * disk prevents a second cluster.
   */

  /** How long a majority of the first hosts waits for a further host before it bootstraps without the rest, in election timeouts. */
  private static final int WAIT_ELECTIONS = 3;

  private record Contact(DirectoryState state, long at) {}

  private final RaftConfig config;
  private final RandomGenerator random;
  private final LongSupplier unixMillis;
  private final Map<NodeId, Contact> contacts = new TreeMap<>();

  /** The time at which a host last made its first contact. */
  private long lastArrivalAt;

  /** The time at which this host starts a new ballot, if the current one could have succeeded but is still undecided. */
  private long retryAt;

  public Bootstrap(RaftConfig config, RandomGenerator random, LongSupplier unixMillis, long now) {
    this.unixMillis = unixMillis;
    this.config = config;
    this.random = random;
    this.lastArrivalAt = now;
    postponeRetry(now);
  }

  /**
   * Returns this directory's state after it begins a new Paxos ballot. If it has already accepted a proposal, it keeps its
   * earlier list of hosts instead of {@code hosts}.
   */
  public static DirectoryState begin(DirectoryState own, SortedSet<NodeId> hosts) {
    Ballot next = new Ballot(own.promised().round() + 1, own.directory());
    return own.isDecided()
        ? own
        : own.promising(next, own.proposal().isPresent() ? own.hosts() : hosts);
  }

  /**
   * Returns whether two directories may become a part of the same cluster. A restored directory joins only directories that began
   * with the same data.
   */
  public static boolean isCompatible(DirectoryState own, DirectoryState peer) {
    return own.origin() == peer.origin() || (own.origin() == 0 && peer.isDecided());
  }

  /** Records the state of a {@linkplain #isCompatible compatible} peer. */
  public void onIntroduction(DirectoryState peer, long now) {
    if (contacts.put(peer.node(), new Contact(peer, now)) == null) {
      lastArrivalAt = now;
    }
  }

  /** Returns the hosts of the bootstrap that haven't been heard recently. */
  public SortedSet<NodeId> missing(DirectoryState own, long now) {
    SortedSet<NodeId> missing = new TreeSet<>(own.hosts());
    present(own, now).forEach(host -> missing.remove(host.node()));
    return missing;
  }

  /** Returns the next state of an undecided directory. It must be durable before it is sent, and before the next call. */
  public DirectoryState next(DirectoryState own, long now) {
    DirectoryState state = own;
    for (Contact contact : contacts.values()) {
      if (contact.state().isDecided()) {
        return own.joining(contact.state());
      }
      state = follow(state, contact.state());
    }
    List<DirectoryState> present = present(state, now);
    boolean isReady = isReady(state, present, now);
    if (!isReady || !state.equals(own)) {
      postponeRetry(now);
    } else if (now >= retryAt) {
      postponeRetry(now);
      return begin(state, state.hosts());
    }
    return decide(isReady ? propose(state, present) : state, now);
  }

  /** Acts as a Paxos acceptor: promises the peer's ballot if it is higher, and accepts the proposal of the promised ballot. */
  private static DirectoryState follow(DirectoryState own, DirectoryState peer) {
    boolean mayTakePart =
        own.proposal().isPresent()
            ? own.hosts().equals(peer.hosts())
            : peer.hosts().contains(own.node());
    if (!mayTakePart) {
      return own;
    }
    DirectoryState state =
        peer.promised().isAbove(own.promised())
            ? own.promising(peer.promised(), peer.hosts())
            : own;
    return peer.proposal().isPresent() && peer.accepted().equals(state.promised())
        ? state.accepting(peer.proposal().get())
        : state;
  }

  /**
   * Acts as the Paxos proposer, once a quorum has promised this directory's ballot: proposes the cluster that was accepted in the
   * highest ballot, or else a new one.
   */
  private DirectoryState propose(DirectoryState own, List<DirectoryState> present) {
    List<DirectoryState> promises =
        present.stream().filter(host -> host.promised().equals(own.promised())).toList();
    if (own.promised().owner() != own.directory()
        || own.accepted().equals(own.promised())
        || !isQuorum(own, promises.size())) {
      return own;
    }
    DirectoryState latest = own;
    for (DirectoryState promise : promises) {
      latest = promise.accepted().isAbove(latest.accepted()) ? promise : latest;
    }
    SortedMap<NodeId, Long> founders = new TreeMap<>();
    present.forEach(host -> founders.put(host.node(), host.directory()));
    return own.accepting(
        latest.proposal().orElseGet(() -> newCluster(founders, own.origin() == 0)));
  }

  private Cluster newCluster(SortedMap<NodeId, Long> founders, boolean isBlank) {
    byte[] secret = new byte[Cluster.SECRET_BYTES];
    random.nextBytes(secret);
    Founding founding = new Founding(unixMillis.getAsLong() / 1000, isBlank);
    return new Cluster(founding.clusterId(newId(random)), Bytes.wrap(secret), founders);
  }

  private DirectoryState decide(DirectoryState own, long now) {
    long acceptances =
        present(own, now).stream().filter(host -> host.accepted().equals(own.accepted())).count();
    return own.proposal().isPresent() && isQuorum(own, acceptances) ? own.joining(own) : own;
  }

  /** Returns the states of this directory, and of the recently heard peers that take part in the same bootstrap. */
  private List<DirectoryState> present(DirectoryState own, long now) {
    Stream<DirectoryState> peers =
        contacts.values().stream()
            .filter(contact -> now - contact.at() < WAIT_ELECTIONS * config.electionTimeoutNanos())
            .map(Contact::state)
            .filter(peer -> peer.hosts().equals(own.hosts()));
    return Stream.concat(Stream.of(own), peers)
        .filter(host -> own.hosts().contains(host.node()))
        .toList();
  }

  private boolean isReady(DirectoryState own, List<DirectoryState> present, long now) {
    boolean hasWaited = now - lastArrivalAt >= WAIT_ELECTIONS * config.electionTimeoutNanos();
    return isQuorum(own, present.size()) && (present.size() == own.hosts().size() || hasWaited);
  }

  /**
   * Returns whether this many first hosts are enough for the bootstrap. For restored data, a majority is always enough: an
   * operator restores each directory deliberately, so lost disks can't cause a second bootstrap.
   */
  private boolean isQuorum(DirectoryState own, long count) {
    boolean needsAll = config.bootstrapQuorum() == BootstrapQuorum.ALL && own.origin() == 0;
    return 2 * count > own.hosts().size() && (!needsAll || count == own.hosts().size());
  }

  private void postponeRetry(long now) {
    retryAt =
        now + config.electionTimeoutNanos() + random.nextLong(2 * config.electionTimeoutNanos());
  }

  /** Returns a positive random id. */
  public static long newId(RandomGenerator random) {
    return random.nextLong(1, Long.MAX_VALUE);
  }
}

package io.balsa.raft.testkit.cluster;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.session.RaftSession;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Tracks commands that acquire a resource for their client's session, and checks that the group ends the session when the client
 * can't release the resource.
 */
final class SessionOwners {
  private record Owner(long group, long session) {}

  private final TwoSites center;

  // The commands that acquire something for their session. Like the following maps, used only for
  // lookups, and never iterated.
  private final Set<Command> takes = new HashSet<>();
  private final Map<Command, Owner> owners = new HashMap<>();
  private final Map<Owner, Long> endedAt = new HashMap<>();

  private boolean isChecked;

  SessionOwners(TwoSites center) {
    this.center = center;
  }

  void markAsTake(Command command) {
    takes.add(command);
  }

  void onApply(ChainMachine replica, Command command, LongSupplier session) {
    if (takes.contains(command)) {
      Owner owner = new Owner(replica.group, session.getAsLong());
      if (owners.putIfAbsent(command, owner) == null) {
        endedAt.remove(owner); // A lost history may have used the same id.
      }
    }
  }

  void onEnded(ChainMachine replica, long session) {
    endedAt.putIfAbsent(new Owner(replica.group, session), center.world.now());
  }

  /**
   * Checks that the group ends an abandoned session on time, and also a session whose client can't decode a result. Needs a ready
   * cluster. Runs only once, and only with a short session TTL. Blocks.
   */
  void checkOnce(Client client, String name) {
    long ttl = center.sessionTtl.toNanos();
    if (isChecked || ttl > Client.TIMEOUT.toNanos()) {
      return;
    }
    isChecked = true;
    RaftGroup group = client.raft.group(name);
    RaftSession<Bytes> crashing = center.world.join(group.openSession());
    Command abandoned = newTake(client, name);
    long sentAt = center.world.now();
    center.world.join(crashing.propose(abandoned.encode()));
    crashing.abandon();
    // Allow two TTLs, because each change of the leader prolongs the session by half a TTL.
    center.await(
        () -> isReleased(abandoned),
        2 * ttl,
        "TimelyExpiry",
        () -> "the silent session of " + abandoned + " outlasts its TTL");
    center.check(
        endedAt.getOrDefault(owners.get(abandoned), 0L) - sentAt >= ttl * 9 / 10,
        "NoEarlyExpiry",
        () -> "the session of " + abandoned + " ends within its TTL");

    Command unread = newTake(client, name);
    AtomicBoolean isTold = new AtomicBoolean();
    group.onSessionEnded(() -> isTold.set(true));
    var _ =
        group.propose(
            unread.encode(),
            Client.TIMEOUT,
            result -> {
              throw new IllegalStateException("the client can't decode the result");
            });
    center.await(
        () -> isReleased(unread) && isTold.get(),
        2 * ttl,
        "NoUnknownOwner",
        () -> client.process + " still owns " + unread + ", or isn't told of the release");
  }

  private Command newTake(Client client, String group) {
    Command take = center.histories.newCommand(client.raft, client.site, group, 1);
    markAsTake(take);
    return take;
  }

  private boolean isReleased(Command take) {
    return endedAt.containsKey(owners.get(take));
  }
}

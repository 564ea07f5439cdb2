package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.session.RaftSession;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tracks commands that acquire a resource for their client's session, and checks that the group ends the session when the client
 * can't release the resource.
 */
final class SessionOwners implements Checker {
  private record Owner(long group, long session) {}

  private final Fleet fleet;

  // The commands that acquire something for their session. Like the following maps, used only for
  // lookups, and never iterated.
  private final Set<Command> takes = new HashSet<>();
  private final Map<Command, Owner> owners = new HashMap<>();
  private final Map<Owner, Long> endedAt = new HashMap<>();

  private boolean isChecked;

  SessionOwners(Fleet fleet) {
    this.fleet = fleet;
  }

  void markAsTake(Command command) {
    takes.add(command);
  }

  @Override
  public void onApply(ChainMachine replica, Chain next, EntryId id) {
    Command command = next.last;
    if (takes.contains(command)) {
      Owner owner = new Owner(replica.group, replica.session());
      if (owners.putIfAbsent(command, owner) == null) {
        endedAt.remove(owner); // A lost history may have used the same id.
      }
    }
  }

  @Override
  public void onSessionEnded(ChainMachine replica, long session) {
    endedAt.putIfAbsent(new Owner(replica.group, session), fleet.world.now());
  }

  /**
   * Checks that the group ends an abandoned session on time, and also a session whose client can't decode a result. Needs a ready
   * cluster. Runs only once, and only with a short session TTL. Blocks.
   */
  void checkOnce(Client client, String name) {
    long ttl = fleet.sessionTtl.toNanos();
    if (isChecked || ttl > fleet.timeout.toNanos()) {
      return;
    }
    isChecked = true;
    RaftGroup group = client.raft.group(name);
    RaftSession<Bytes> crashing = fleet.world.join(group.openSession());
    Command abandoned = newTake(client, name);
    long sentAt = fleet.world.now();
    fleet.world.join(crashing.propose(abandoned.encode()));
    crashing.abandon();
    // Allow two TTLs, because each change of the leader prolongs the session by half a TTL.
    fleet.await(
        () -> isReleased(abandoned),
        2 * ttl,
        "TimelyExpiry",
        () -> "the silent session of " + abandoned + " outlasts its TTL");
    fleet.check(
        endedAt.getOrDefault(owners.get(abandoned), 0L) - sentAt >= ttl * 9 / 10,
        "NoEarlyExpiry",
        () -> "the session of " + abandoned + " ends within its TTL");

    Command unread = newTake(client, name);
    AtomicBoolean isTold = new AtomicBoolean();
    group.onSessionEnded(() -> isTold.set(true));
    var _ =
        group.propose(
            unread.encode(),
            fleet.timeout,
            result -> {
              throw new IllegalStateException("the client can't decode the result");
            });
    fleet.await(
        () -> isReleased(unread) && isTold.get(),
        2 * ttl,
        "NoUnknownOwner",
        () -> client.process + " still owns " + unread + ", or isn't told of the release");
  }

  private Command newTake(Client client, String group) {
    Command take = fleet.histories.newCommand(client.raft, client.site, group, 1);
    markAsTake(take);
    return take;
  }

  private boolean isReleased(Command take) {
    return endedAt.containsKey(owners.get(take));
  }
}

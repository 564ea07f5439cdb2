package io.balsa.kv.simulator.standby;

import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.backup.FollowedBatch;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseLeasesResponse;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.lease.Stalls;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.rows.LeaseRecord;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Makes the calls of {@code balsactl standby}: copies revisions, leases and users in rounds, and promotes the standby once
 * the source is blocked. Each round uses one member and ends at its first failure. Other members meanwhile receive
 * outdated and invalid changes, as from an instance that was suspended.
 */
final class Feeder {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final StoreRun run;
  private final Source source;
  private final SimClient client;
  private final SimClient staleClient;
  private final SplittableRandom random;
  private final Stalls stalls;
  private final List<FollowedChanges> sent = new ArrayList<>();
  private boolean hasEnded;

  Feeder(StoreRun run, Source source, String name) {
    this.run = run;
    this.source = source;
    this.client = run.cluster().clients().create(name);
    this.staleClient = run.cluster().clients().create("stale-" + name);
    this.random = run.world().random("feeder");
    this.stalls = new Stalls(run, "balsa-apply", "balsa-log");
  }

  /** Returns whether the cluster has answered that it is promoted. */
  boolean hasEnded() {
    return hasEnded;
  }

  void beginRound() {
    List<SimMember> members = run.cluster().members();
    client.pin(members.get(random.nextInt(members.size())));
    follow(FollowedChanges.newBuilder(), this::copyRevisions);
  }

  private void endRound() {
    if (!hasEnded) {
      run.after(random.nextInt(500) * MILLI, this::beginRound);
    }
  }

  private void copyRevisions(long applied) {
    long last = Math.min(source.history().revision(), applied + random.nextInt(1, 12));
    if (last > applied) {
      long compacted = random.nextInt(6) == 0 ? random.nextLong(applied) : 0;
      Deque<FollowedChanges.Builder> commands = inPieces(applied + 1, last);
      commands.getLast().setCompacted(compacted);
      followAll(commands);
    } else if (source.isBlocked()) {
      copyLeasesAndUsers(revision -> promote(applied));
    } else if (random.nextBoolean()) {
      copyLeasesAndUsers(revision -> endRound());
    } else {
      endRound();
    }
  }

  /**
   * Returns the commands that copy these revisions to the standby. Splits the revisions at random places, which differ in each
   * call.
   */
  private Deque<FollowedChanges.Builder> inPieces(long first, long last) {
    Deque<FollowedChanges.Builder> commands = new ArrayDeque<>();
    FollowedBatch batch = new FollowedBatch(1 << random.nextInt(8, 14), commands::add);
    WatchResponse.Builder response = WatchResponse.newBuilder();
    for (long revision = first; revision <= last; revision++) {
      for (Event event : source.history().events(revision)) {
        response.addEvents(event);
        if (random.nextBoolean()) {
          batch.add(response.setFragment(true).build());
          response.clear();
        }
      }
    }
    batch.add(response.build());
    batch.send();
    return commands;
  }

  private void followAll(Deque<FollowedChanges.Builder> commands) {
    FollowedChanges.Builder next = commands.remove();
    if (next.getStagedCount() > 0) {
      run.reach("followed events staged");
    }
    follow(next, commands.isEmpty() ? this::copyRevisions : applied -> followAll(commands));
  }

  private FollowedChanges.Builder revisions(long first, long last) {
    FollowedChanges.Builder changes = FollowedChanges.newBuilder();
    for (long revision = first; revision <= last; revision++) {
      changes
          .addRevisionsBuilder()
          .setRevision(revision)
          .addAllEvents(source.history().events(revision));
    }
    return changes;
  }

  private void copyLeasesAndUsers(LongConsumer next) {
    this.<LeaseLeasesResponse>call(
        Rpc.LEASE_LEASES,
        LeaseLeasesRequest.getDefaultInstance(),
        list -> {
          Set<Long> surplus =
              new TreeSet<>(list.getLeasesList().stream().map(LeaseStatus::getID).toList());
          FollowedChanges.Builder changes = FollowedChanges.newBuilder().setAuth(source.auth());
          for (LeaseRecord lease : source.leases()) {
            if (!surplus.remove(lease.id())) {
              changes.addGrantedLeasesBuilder().setID(lease.id()).setTTL(lease.grantedTtlSeconds());
            }
          }
          follow(changes.addAllRevokedLeases(surplus), next);
        });
  }

  private void promote(long last) {
    stalls.strike(100);
    follow(
        FollowedChanges.newBuilder().setPromoteAt(last),
        revision -> {
          run.onAdminChange();
          endRound();
        });
  }

  private void follow(FollowedChanges.Builder builder, LongConsumer next) {
    FollowedChanges changes = builder.build();
    if (changes.getSerializedSize() > 0) {
      sent.add(changes);
    }
    this.<CommandDone>call(
        Rpc.FOLLOW,
        changes,
        done -> {
          long applied = done.getHeader().getRevision();
          if (!sent.isEmpty() && random.nextBoolean()) {
            staleClient.call(
                Rpc.FOLLOW, staleChanges(applied), TIMEOUT, reply -> staleClient.moveOn());
          }
          next.accept(applied);
        });
  }

  private FollowedChanges staleChanges(long applied) {
    return switch (random.nextInt(8)) {
      case 0 -> FollowedChanges.newBuilder().setPromoteAt(applied - 1).build();
      case 1 -> revisions(applied + 2, source.history().revision()).build();
      default -> sent.get(random.nextInt(sent.size()));
    };
  }

  private <R> void call(Rpc rpc, Message request, Consumer<R> next) {
    client.<R>call(
        rpc,
        request,
        TIMEOUT,
        reply -> {
          if (reply.isOk()) {
            next.accept(reply.response());
          } else {
            hasEnded = reply.is(KvError.NOT_STANDBY);
            endRound();
          }
        });
  }
}

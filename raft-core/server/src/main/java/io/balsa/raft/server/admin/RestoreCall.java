package io.balsa.raft.server.admin;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.RestoreRecord.Phase;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** One call of {@code RaftAdmin.restoreGroup}: requests the restore, and follows it to its end. Not thread-safe; blocks. */
public final class RestoreCall {
  private final AdminCall call;
  private final AdminRequest.Create.Builder request;
  private GroupRecord latest = GroupRecord.getDefaultInstance();

  private RestoreCall(AdminCall call, AdminRequest.Create.Builder request) {
    this.call = call;
    this.request = request;
  }

  /** Returns the record of the restored group, once it serves. */
  public static GroupRecord run(
      ClusterClient client, AdminRequest.Create.Builder request, boolean replaces) {
    GroupRecord result =
        AdminCall.get(client, call -> new RestoreCall(call, request).run(replaces));
    if (Restores.isAttempt(result)) {
      throw new RefusedException(Restores.failure(result)); // The cluster has undone it.
    }
    return result;
  }

  private GroupRecord run(boolean replaces) {
    Metadata metadata = call.current();
    Optional<GroupRecord> begun =
        Restores.pending(metadata, request.getName()).filter(other -> isSame(other, replaces));
    if (begun.isEmpty()) {
      if (replaces) {
        metadata
            .named(request.getName())
            .filter(group -> group.getState() == State.LIVE)
            .forEach(this::replace);
      }
      call.execute(AdminRequest.newBuilder().setCreateGroup(request.setIsAwaited(true)));
    }
    long id = begun.map(attempt -> attempt.getRestore().getRequest()).orElse(request.getId());
    try {
      call.repeatPatiently(
          Set.of(Cause.RESTORE_BUILDING, Cause.RESTORE_SWITCHING), () -> follow(id));
    } catch (RefusedException e) {
      throw new OutcomeUnknownException(e.problems());
    }
    return latest;
  }

  /** Returns whether this call repeats the one that has begun a pending restore. */
  private boolean isSame(GroupRecord attempt, boolean replaces) {
    return attempt.getRestoreMillis() == request.getRestoreMillis()
        && (replaces || !attempt.getRestore().hasReplaces())
        && attempt.getRestore().getAcceptsLoss() == request.getAcceptsLoss()
        && List.of("", attempt.getRestoreTimeline()).contains(request.getRestoreTimeline());
  }

  private void replace(GroupRecord live) {
    request.setReplaces(live.getId());
    call.observe(true)
        .leader(live.getId())
        .ifPresent(leader -> request.setAcknowledgedIndex(leader.report().getLastIndex()));
  }

  private List<Problem> follow(long id) {
    // Only a group that has started needs the costlier reports about all replicas.
    boolean isObserved = latest.getId() != 0 && !Restores.isAttempt(latest);
    ClusterView view = call.observe(isObserved);
    if (view.current().isEmpty()) {
      return List.of(view.explain(Cause.METADATA_UNAVAILABLE));
    }
    Metadata metadata = view.metadata();
    latest =
        metadata.groups().values().stream()
            .filter(group -> group.getId() == id || group.getRestore().getRequest() == id)
            .filter(group -> !group.hasRestore() || group.getRestore().getPhase() != Phase.OUTDATED)
            .filter(group -> Restores.isAttempt(group) || group.getState() == State.LIVE)
            .findAny()
            .orElseThrow(() ->
                Obstacles.invalid(
                    "a deletion, a recovery or another restore has overtaken the restore of "
                        + request.getName()));
    if (Restores.isPending(latest)) {
      return new BackupProblems(view, metadata).ofPending(latest);
    } else if (Restores.isAttempt(latest)) {
      return NO_OBSTACLE;
    }
    return isObserved
        ? whyNotServing(view, metadata)
        : List.of(Obstacles.inProgress(request.getName() + " is starting"));
  }

  private List<Problem> whyNotServing(ClusterView view, Metadata metadata) {
    return view.readyHosts(latest.getId()).isEmpty()
        ? new GroupProblems(view, metadata).of(latest)
        : NO_OBSTACLE;
  }
}

package io.balsa.kv.simulator.standby;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.history.MessageText;
import io.balsa.kv.simulator.lease.LeaseOracle;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks that a standby has a prefix of its source's history and refuses clients, and that its promotion loses nothing. */
final class StandbyOracle implements CallOracle, MemberListener, History.Listener {
  static final String FOLLOWS = "StandbyFollowsItsSource";
  private static final String PROMOTION = "PromotionLosesNothing";

  private final StoreRun run;
  private final Source source;
  private final LeaseOracle leases;
  private final Set<Long> revokedIds = new HashSet<>();
  private final Set<SimCall> earlyCalls = new HashSet<>();
  private boolean isPromotionRequested;
  private boolean isPromoted;
  private long appliedIndex;
  private long authRevision;

  StandbyOracle(StoreRun run, Source source, LeaseOracle leases) {
    this.run = run;
    this.source = source;
    this.leases = leases;
  }

  @Override
  public void onRevision(long revision, List<Event> events) {
    History expected = source.history();
    if (revision > expected.revision()
        ? !isPromotionRequested
        : !events.equals(expected.events(revision))) {
      throw run.violation(
          FOLLOWS, "revision %d isn't the source's: %s", revision, MessageText.of(events));
    }
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (!isPromoted) {
      earlyCalls.add(call);
    }
    if (request instanceof FollowedChanges changes) {
      revokedIds.addAll(changes.getRevokedLeasesList());
      isPromotionRequested |= changes.getPromoteAt() == source.history().revision();
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    switch (call.rpc()) {
      case PUT, DELETE_RANGE, LEASE_GRANT, LEASE_REVOKE, LEASE_KEEP_ALIVE, ROLE_ADD ->
          run.check(isPromotionRequested, FOLLOWS, "%s succeeds on a standby", call);
      case FOLLOW -> {
        long applied = ((CommandDone) response).getHeader().getRevision();
        boolean isComplete =
            ((FollowedChanges) call.request())
                .getRevisionsList().stream().allMatch(next -> next.getRevision() <= applied);
        run.check(
            isComplete && applied <= source.history().revision(),
            FOLLOWS,
            "%s succeeds at revision %d",
            call,
            applied);
      }
      default -> {}
    }
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    boolean isRight = earlyCalls.remove(call) || !Statuses.is(status, KvError.STANDBY);
    run.check(isRight, PROMOTION, "%s is refused after the promotion", call);
  }

  @Override
  public void onApplied(MemberProcess process, List<Entry> commands, EntryId through) {
    if (isPromoted || process.engine().isEmpty()) {
      return;
    }
    KvStateMachine state = process.engine().orElseThrow().context().state();
    if (through.index() > appliedIndex) {
      run.check(
          state.auth().revision() >= authRevision,
          FOLLOWS,
          "%s returns to older users and roles",
          process);
      appliedIndex = through.index();
      authRevision = state.auth().revision();
    }
    if (!state.alarms().isStandby()) {
      onPromoted(state);
    }
  }

  private void onPromoted(KvStateMachine state) {
    isPromoted = true;
    run.reach(run.phase() == Phase.FAULTS ? "standby promoted during faults" : "standby promoted");
    run.check(
        isPromotionRequested && state.events().currentRevision() >= source.history().revision(),
        PROMOTION,
        "the standby is promoted before the source's last revision");
    run.check(
        state.auth().toFollowed().getRolesList().containsAll(source.auth().getRolesList()),
        PROMOTION,
        "roles of the source are missing");
    for (LeaseRecord lease : source.leases()) {
      // A lease without keys may be missing if its id was revoked before. A copied revocation names
      // only the id, so an old one can end a newer lease (decision 38).
      boolean mayBeRevoked = revokedIds.contains(lease.id()) && !source.hasKeys(lease.id());
      run.check(
          mayBeRevoked || leases.ledger().ttlSeconds(lease.id()) > 0,
          PROMOTION,
          "lease %x is missing",
          lease.id());
    }
    Tables.Span staged = Tables.allStaged();
    try (StoreSnapshot rows = state.retain().snapshot();
        StoreCursor cursor = rows.uncachedCursor(staged.fromKey(), staged.toKey())) {
      run.check(!cursor.next(), FOLLOWS, "staged events outlast the promotion");
    }
    leases.promiseAll();
  }
}

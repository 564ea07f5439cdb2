package io.balsa.kv.state;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.model.UnknownCommandException;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmResponse;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.CompactionResponse;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseRevokeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.admin.LimitsRow;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.proto.admin.SetLimitResponse;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.proto.command.LeaseExpire;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.proto.command.SpaceReport;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.proto.command.TimelineStart;
import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.state.auth.AuthCommands;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.AuthTable;
import io.balsa.kv.state.auth.CommandAuthorizer;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.MvccWriter;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.range.KeyCounter;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.AlarmTable;
import io.balsa.kv.state.rows.Alarms;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.ClaimTable;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.LimitTable;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.kv.state.txn.TxnEvaluator;
import io.balsa.kv.state.txn.TxnWriter;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Applies a batch of commands and collects its writes, results and notifications. A command is refused only before
 * its first write, because its writes may already be in the store. Confined to the apply thread.
 */
final class CommandBatch {
  /** The multiplier of the state hash. It is odd, so that the multiplication is invertible and loses no information. */
  private static final long HASH_FACTOR = 0x9e3779b97f4a7c15L;

  private static final long LEASE_TTL_SECONDS_MAX = 9_000_000_000L;

  private final BatchOverlay rows;
  private final EntryId appliedBefore;
  private final List<KvResult> results = new ArrayList<>();
  private final List<RevisionEvents> revisions = new ArrayList<>();
  private final List<Consumer<ApplyListener>> notifications = new ArrayList<>();
  private final OperationCounts operations = new OperationCounts();
  private long eventBytes;
  private long addedKeys;
  private EntryId entry;
  private int version;

  /** Grows by one with each command that changes keys; an expiry command adds one revision per lease with keys. */
  private long revision;

  private long compacted;
  private long writtenBytes;

  /** The hash of the effects of all commands so far. */
  private long hash;

  private Alarms alarms;

  /** The users and roles against which the next command is authorized. */
  private AuthState auth;

  private final long revisionBefore;

  private final KeyCounter keyCounter;

  private final long eventBytesMax;

  private final ResultMemory responseMemory;
  private boolean isResponseDropped;
  private boolean mayChangeTimeline;
  private boolean hasRestartedLeases;
  private Optional<TimelineRow> newTimeline = Optional.empty();

  private Optional<LimitTable> newLimits = Optional.empty();

  /** Whether the current command was translated from etcd's log. Other members may have imported its effect. */
  private boolean isFromEtcd;

  private Stamp stamp = Stamp.NONE;

  /**
   * @param published the state before this batch
   * @param responseMemory the memory that may be used for the responses to clients
   */
  CommandBatch(
      BatchOverlay rows,
      PublishedState published,
      Alarms alarms,
      ResultMemory responseMemory,
      StateLimits limits) {
    AppliedStateRow before = published.state();
    this.keyCounter =
        new BatchKeyCounter(rows, KeyCounter.of(published.reader(), published.rangeCache()));
    this.responseMemory = responseMemory;
    this.eventBytesMax = limits.eventBytes();

    this.rows = rows;
    this.appliedBefore = before.applied();
    this.entry = before.applied();
    this.version = before.version();
    this.revision = before.revision();
    this.compacted = before.compacted();
    this.hash = before.hash();
    this.writtenBytes = before.writtenBytes();
    this.alarms = alarms;
    this.auth = published.auth();
    this.revisionBefore = revision;
  }

  /** @throws UnknownCommandException if this version can't decode the command; the node must stop */
  void apply(Entry command) {
    Invariant.check(
        command.index() > entry.index(),
        "entry %s can't be applied after entry %s",
        command.id(),
        entry);

    entry = command.id();
    rows.startCommand();
    isResponseDropped = false;
    try {
      KvCommand decoded = CommandCodec.decode(command.payload());
      raiseVersion(decoded.getVersion());
      isFromEtcd = decoded.getFromEtcd();
      stamp = Stamp.of(command.timeMillis(), decoded);
      if (auth.enabled()) {
        CommandAuthorizer.check(decoded, auth, lease -> LeaseTable.seekableKeys(rows, lease));
      }
      Message response = dispatch(decoded);
      results.add(isResponseDropped ? new KvResult.ResponseDropped() : new KvResult.Ok(response));
    } catch (KvException refusal) {
      Invariant.check(!rows.hasWritten(), "entry %s is refused after a write: %s", entry, refusal);
      results.add(new KvResult.Failed(refusal.error()));
    }
    if (isFromEtcd) {
      return;
    }
    // A rejected command also changes the hash, in the same way as a command without writes.
    hash = (Long.rotateLeft(hash, 7) ^ rows.effects().value() ^ command.index()) * HASH_FACTOR;
  }

  private void raiseVersion(int required) {
    if (required > version) {
      version = required;
      rows.effects().add(Effect.VERSION, version);
    }
  }

  long hash() {
    return hash;
  }

  boolean isFull() {
    return rows.isFull() || eventBytes > eventBytesMax / 2 || hasRestartedLeases;
  }

  /** Whether the last command has restarted every lease, as if granted anew. The leases are too many for {@link #notifications}. */
  boolean hasRestartedLeases() {
    return hasRestartedLeases;
  }

  EntryId entry() {
    return entry;
  }

  /** Adds the {@link AppliedStateRow} of the new state, and returns the batch's writes that aren't in the store yet. */
  StoreWrites finish(EntryId through) {
    Invariant.check(
        through.index() >= entry.index() && through.index() >= appliedBefore.index(),
        "a batch that must end at entry %s contains entry %s",
        through,
        entry);
    entry = through;
    if (mayChangeTimeline) {
      newTimeline = Optional.of(TimelineTable.load(rows));
    }
    rows.writes().put(Tables.STATE, newState().encode());
    return rows.writes();
  }

  AppliedStateRow newState() {
    return new AppliedStateRow(version, entry, revision, compacted, hash, writtenBytes);
  }

  Alarms alarms() {
    return alarms;
  }

  /** The row that names the cluster's log in the archive, as of {@link #finish}; empty if no command has touched it. */
  Optional<TimelineRow> newTimeline() {
    return newTimeline;
  }

  /** The rate limits and quotas; empty if no command has touched them. */
  Optional<LimitTable> newLimits() {
    return newLimits;
  }

  AuthState auth() {
    return auth;
  }

  List<KvResult> results() {
    return results;
  }

  boolean hasChangedKeys() {
    return revision != revisionBefore;
  }

  /** The new revisions, without those that are too large to keep in memory. */
  List<RevisionEvents> revisions() {
    return revisions;
  }

  /** All notifications except the new revisions, in log order. */
  List<Consumer<ApplyListener>> notifications() {
    return notifications;
  }

  private Message dispatch(KvCommand command) {
    Optional<KvError> refusal = alarms.refusal(command);
    if (refusal.isPresent()) {
      throw refusal.get().exception();
    }
    return switch (command.getBodyCase()) {
      case PUT, DELETE_RANGE, TXN -> applyKeyCommand(command);
      case COMPACTION -> compact(command.getCompaction());
      case AUTO_COMPACTION -> compact(command.getAutoCompaction());
      case LEASE_GRANT -> grant(command.getLeaseGrant());
      case LEASE_REVOKE -> revoke(command.getLeaseRevoke());
      case LEASE_EXPIRE -> expire(command.getLeaseExpire());
      case LEASE_CHECKPOINT -> checkpoint(command.getLeaseCheckpoint());
      case MEMBER_REMOVED -> clearAlarmsOf(command.getMemberRemoved().getId());
      case TIMELINE_START -> startTimeline(command.getTimelineStart());
      case ALARM -> applyAlarm(alarms.requireRoomFor(command.getAlarm()));
      case AUTO_ALARM -> applyAlarm(command.getAutoAlarm());
      case SPACE_REPORT -> applySpaceReport(command.getSpaceReport());
      case SET_LIMIT -> setLimit(command.getSetLimit());
      case UPGRADE -> emptyResponse();
      case AUTH_ENABLE,
          AUTH_DISABLE,
          USER_ADD,
          USER_DELETE,
          USER_CHANGE_PASSWORD,
          USER_GRANT_ROLE,
          USER_REVOKE_ROLE,
          ROLE_ADD,
          ROLE_DELETE,
          ROLE_GRANT_PERMISSION,
          ROLE_REVOKE_PERMISSION ->
          applyAuthChange(command);
      case TOKEN_ISSUE -> issueToken(command.getTokenIssue());
      case FOLLOWED_CHANGES -> follow(command.getFollowedChanges());
      case BODY_NOT_SET -> throw new UnknownCommandException("the command has no body");
    };
  }

  private Message follow(FollowedChanges changes) {
    StandbyPosition before = new StandbyApplier(rows, this).apply(changes);
    return CommandDone.newBuilder().setHeader(header()).setStandby(before).build();
  }

  long revision() {
    return revision;
  }

  void skipRevisions(long count) {
    revision += count;
  }

  long compacted() {
    return compacted;
  }

  void compactTo(long oldest) {
    compacted = oldest;
    notifications.add(listener -> listener.onCompacted(oldest));
  }

  void onTimelineWritten() {
    mayChangeTimeline = true;
  }

  void onLeasesRestarted() {
    hasRestartedLeases = true;
  }

  void setAlarms(Alarms changed) {
    alarms = changed;
  }

  void storeLimits(LimitsRow limits) {
    newLimits = Optional.of(LimitTable.store(rows, limits));
  }

  private Message applyKeyCommand(KvCommand command) {
    MvccReader before = MvccReader.applying(rows, revision, compacted);
    MvccWriter writer = writer();
    TxnWriter ops = new TxnWriter(writer, keyCounter, responseMemory);
    Message response =
        switch (command.getBodyCase()) {
          case PUT -> ops.checkAndPut(command.getPut(), before);
          case DELETE_RANGE -> ops.checkAndDelete(command.getDeleteRange());
          default ->
              ClaimTable.evaluate(
                  rows,
                  command,
                  entry.index(),
                  txn -> TxnEvaluator.ofCommand(ops, isFromEtcd).evaluate(txn, before));
        };
    adoptChanges(writer);
    isResponseDropped = ops.isResponseDropped();
    if (response instanceof TxnResponse txn) {
      operations.onTxn(txn);
    }
    return response;
  }

  MvccWriter writer() {
    return new MvccWriter(rows, revision, compacted, eventBytesMax - eventBytes, stamp);
  }

  OperationCounts operations() {
    return operations;
  }

  /** The keys that this batch has created, minus those that it has deleted. */
  long addedKeys() {
    return addedKeys;
  }

  /** Turns the changes of a command into the next revision. */
  void adoptChanges(MvccWriter writer) {
    if (!writer.hasChanged()) {
      return;
    }
    revision = writer.revision();
    eventBytes += writer.eventBytes();
    operations.onWrites(writer.puts(), writer.deletes());
    addedKeys += writer.creates() - writer.deletes();
    writtenBytes += writer.writtenBytes();
    if (writer.hasEvents()) {
      revisions.add(writer.events());
    }
  }

  private Message compact(CompactionRequest request) {
    long target = request.getRevision();
    if (target <= compacted) {
      throw KvError.COMPACTED.exception();
    }
    if (target > revision) {
      throw KvError.FUTURE_REVISION.exception();
    }
    compactTo(target);
    return CompactionResponse.newBuilder().setHeader(header()).build();
  }

  private Message grant(LeaseGrantRequest request) {
    long id = request.getID();
    if (id == 0) {
      throw KvError.LEASE_NOT_FOUND.exception();
    }
    if (request.getTTL() > LEASE_TTL_SECONDS_MAX) {
      throw KvError.LEASE_TTL_TOO_LARGE.exception();
    }
    if (LeaseTable.exists(rows, id)) {
      throw KvError.LEASE_EXISTS.exception();
    }
    startLease(id, request.getTTL());
    return LeaseGrantResponse.newBuilder()
        .setHeader(header())
        .setID(id)
        .setTTL(request.getTTL())
        .build();
  }

  /** Grants a lease, or restarts an existing one as if it were granted anew. */
  void startLease(long id, long ttlSeconds) {
    LeaseRecord lease = new LeaseRecord(id, ttlSeconds, 0, isFromEtcd ? 0 : entry.index());
    boolean replaces = LeaseTable.exists(rows, id);
    rows.effects().add(Effect.LEASE, id, ttlSeconds);
    LeaseTable.store(rows, lease);
    notifications.add(listener -> listener.onLeaseGranted(lease, replaces));
  }

  private Message revoke(LeaseRevokeRequest request) {
    if (!LeaseTable.exists(rows, request.getID())) {
      throw KvError.LEASE_NOT_FOUND.exception();
    }
    removeLease(request.getID());
    return LeaseRevokeResponse.newBuilder().setHeader(header()).build();
  }

  private Message expire(LeaseExpire request) {
    for (SeenLease seen : request.getLeasesList()) {
      findUnchanged(seen, request.getTerm()).ifPresent(lease -> removeLease(lease.id()));
    }
    return emptyResponse();
  }

  /**
   * Returns the lease that a leader's command refers to. Empty if the command has reached the log in another term, or if the
   * lease has ended or was granted again since the leader saw it.
   */
  private Optional<LeaseRecord> findUnchanged(SeenLease seen, long term) {
    return Optional.ofNullable(LeaseTable.find(rows, seen.getId()))
        .filter(lease -> term == entry.term() && lease.grantIndex() == seen.getGrantIndex());
  }

  /** Removes a lease and deletes its keys in key order, as one revision. */
  void removeLease(long id) {
    MvccWriter writer = writer();
    writer.deleteAttached(id);
    LeaseTable.remove(rows, id);
    adoptChanges(writer);
    notifications.add(listener -> listener.onLeaseRevoked(id));
  }

  private Message checkpoint(LeaseDeadlines request) {
    if (request.getTerm() == entry.term()) {
      LeaseTable.advanceClock(rows, request.getClockMillis());
    }
    for (SeenLease seen : request.getLeasesList()) {
      LeaseRecord lease = findUnchanged(seen, request.getTerm()).orElse(null);
      if (lease != null) {
        long deadline = seen.getDeadlineMillis();
        LeaseRecord updated =
            new LeaseRecord(lease.id(), lease.grantedTtlSeconds(), deadline, lease.grantIndex());
        // Leave the TTL out of the state hash. It can differ between converted members, because
        // each member of etcd has raised it to its own minimum.
        rows.effects().add(Effect.LEASE_DEADLINE, lease.id(), deadline);
        LeaseTable.store(rows, updated);
      }
    }
    return emptyResponse();
  }

  private Message startTimeline(TimelineStart start) {
    if (!alarms.isStandby()) {
      TimelineTable.start(rows, start, entry.index());
      onTimelineWritten();
    }
    return emptyResponse();
  }

  private Message setLimit(SetLimitRequest change) {
    LimitTable before = LimitTable.load(rows);
    LimitsRow after = before.after(change);
    storeLimits(after);
    return SetLimitResponse.newBuilder()
        .setHeader(header())
        .setChanged(!after.equals(before.row()))
        .build();
  }

  private Message clearAlarmsOf(long member) {
    alarms.active().stream().filter(alarm -> alarm.memberId() == member).forEach(this::clear);
    return emptyResponse();
  }

  /** The response contains no alarm if the type isn't supported, or if the alarm to deactivate isn't active. */
  private Message applyAlarm(AlarmRequest request) {
    AlarmResponse.Builder response = AlarmResponse.newBuilder().setHeader(header());
    Alarm alarm = new Alarm(request.getMemberID(), request.getAlarm(), Alarm.RaisedBy.OPERATOR);
    if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE && alarm.isSupported()) {
      raise(alarm);
      response.addAlarms(alarm.toMember());
    } else if (request.getAction() == AlarmRequest.AlarmAction.DEACTIVATE
        && alarms.find(alarm.memberId(), alarm.type()).isPresent()) {
      clear(alarm);
      response.addAlarms(alarm.toMember());
    }
    return response.build();
  }

  private Message applySpaceReport(SpaceReport report) {
    Alarm alarm = new Alarm(report.getMemberId(), AlarmType.NOSPACE, Alarm.RaisedBy.MEMBER);
    Optional<Alarm> active = alarms.find(alarm.memberId(), alarm.type());
    if (report.getFull()) {
      raise(alarm);
    } else if (active.isPresent() && active.get().raisedBy() == Alarm.RaisedBy.MEMBER) {
      clear(alarm);
    }
    return emptyResponse();
  }

  /** Changes users and roles. This creates no revision, because revisions count only changes of keys. */
  private Message applyAuthChange(KvCommand command) {
    AuthState newState = AuthCommands.of(command, auth);
    if (newState != auth) {
      storeAuth(newState);
    }
    return emptyResponse();
  }

  /**
   * Stores the users and roles. The state hash covers only the auth revision and whether authentication is enabled, because each
   * member of etcd 3.4 has chosen its own salt for a password.
   */
  void storeAuth(AuthState newState) {
    rows.effects().add(Effect.AUTH, newState.revision(), newState.enabled() ? 1 : 0);
    AuthTable.store(rows, auth, newState);
    auth = newState;
    notifications.add(ApplyListener::onAuthChanged);
  }

  private void raise(Alarm alarm) {
    if (alarms.find(alarm.memberId(), alarm.type()).isEmpty()) {
      AlarmTable.store(rows, alarm);
      alarms = alarms.with(alarm);
    }
  }

  private void clear(Alarm alarm) {
    AlarmTable.remove(rows, alarm);
    alarms = alarms.without(alarm);
  }

  /** Reports a new token to the listeners. Each member keeps tokens in memory and expires them by its own clock. */
  private Message issueToken(TokenIssue token) {
    if (!auth.enabled()) {
      throw KvError.AUTH_NOT_ENABLED.exception();
    }
    Caller caller =
        Caller.newBuilder()
            .setUser(token.getUser())
            .setAuthRevision(token.getAuthRevision())
            .build();
    if (!auth.trusts(caller)) {
      throw KvError.AUTH_FAILED.exception();
    }
    notifications.add(listener -> listener.onTokenIssued(token));
    return emptyResponse();
  }

  private Message emptyResponse() {
    return CommandDone.newBuilder().setHeader(header()).build();
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }
}

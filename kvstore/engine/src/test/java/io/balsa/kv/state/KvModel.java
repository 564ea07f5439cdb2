package io.balsa.kv.state;

import static io.balsa.kv.state.RequestModel.refuseIf;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.CompactionResponse;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseRevokeResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A reference model of the store. It copies all keys for each revision, and adds leases to the {@link RequestModel}.
 */
final class KvModel {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  long revision = 1;
  long compacted = -1;
  final TreeMap<Long, NavigableMap<ByteString, KeyValue>> states = new TreeMap<>();
  final TreeMap<Long, List<Event>> history = new TreeMap<>();
  final TreeMap<Long, LeaseRecord> leases = new TreeMap<>(Long::compareUnsigned);

  KvModel() {
    states.put(1L, new TreeMap<>(ORDER));
  }

  /** Applies a command and returns its response or its error. */
  Object apply(KvCommand command, long term, long index) {
    try {
      return switch (command.getBodyCase()) {
        case PUT -> execute(command.getPut());
        case DELETE_RANGE -> execute(command.getDeleteRange());
        case TXN -> execute(command.getTxn());
        case COMPACTION -> execute(command.getCompaction());
        case AUTO_COMPACTION -> execute(command.getAutoCompaction());
        case LEASE_GRANT -> grant(command.getLeaseGrant(), index);
        case LEASE_REVOKE -> {
          refuseIf(!leases.containsKey(command.getLeaseRevoke().getID()), KvError.LEASE_NOT_FOUND);
          end(command.getLeaseRevoke().getID());
          yield LeaseRevokeResponse.newBuilder().setHeader(header()).build();
        }
        case LEASE_EXPIRE -> {
          if (command.getLeaseExpire().getTerm() == term) {
            command.getLeaseExpire().getLeasesList().stream()
                .filter(this::isCurrent)
                .forEach(seen -> end(seen.getId()));
          }
          yield CommandDone.newBuilder().setHeader(header()).build();
        }
        case LEASE_CHECKPOINT -> checkpoint(command.getLeaseCheckpoint(), term);
        case ALARM, AUTO_ALARM, SPACE_REPORT, UPGRADE ->
            throw new AssertionError("see AlarmRulesTest");
        case SET_LIMIT -> throw new AssertionError("see LimitRulesTest");
        case FOLLOWED_CHANGES -> throw new AssertionError("see StandbyRulesTest");
        case MEMBER_REMOVED, TIMELINE_START -> CommandDone.newBuilder().setHeader(header()).build();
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
            ROLE_REVOKE_PERMISSION,
            TOKEN_ISSUE ->
            throw new IllegalArgumentException("users and roles aren't part of the model");
        case BODY_NOT_SET -> throw new IllegalArgumentException("no body");
      };
    } catch (KvException e) {
      return e.error();
    }
  }

  private Message grant(LeaseGrantRequest request, long index) {
    refuseIf(leases.containsKey(request.getID()), KvError.LEASE_EXISTS);
    leases.put(request.getID(), new LeaseRecord(request.getID(), request.getTTL(), 0, index));
    return LeaseGrantResponse.newBuilder()
        .setHeader(header())
        .setID(request.getID())
        .setTTL(request.getTTL())
        .build();
  }

  /** Returns 0 for an unknown lease. */
  long grantIndex(long id) {
    LeaseRecord lease = leases.get(id);
    return lease == null ? 0 : lease.grantIndex();
  }

  private boolean isCurrent(SeenLease seen) {
    return seen.getGrantIndex() == grantIndex(seen.getId());
  }

  private Message checkpoint(LeaseDeadlines deadlines, long term) {
    boolean counts = deadlines.getTerm() == term;
    for (SeenLease point : deadlines.getLeasesList()) {
      if (counts && isCurrent(point)) {
        leases.computeIfPresent(
            point.getId(),
            (id, old) ->
                new LeaseRecord(
                    id, old.grantedTtlSeconds(), point.getDeadlineMillis(), old.grantIndex()));
      }
    }
    return CommandDone.newBuilder().setHeader(header()).build();
  }

  private NavigableMap<ByteString, KeyValue> at(long someRevision) {
    return Objects.requireNonNull(states.get(someRevision));
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  private Object execute(Message request) {
    RequestModel.Keys keys =
        (key, end, at) -> List.copyOf(RequestModel.within(at(at), key, end).values());
    RequestModel.Outcome outcome =
        RequestModel.evaluate(request, keys, revision, compacted, leases::containsKey);
    if (outcome.result() instanceof CompactionResponse) {
      compacted = ((CompactionRequest) request).getRevision();
    } else if (!outcome.events().isEmpty()) {
      NavigableMap<ByteString, KeyValue> next = new TreeMap<>(at(revision));
      outcome.events().forEach(event -> next.put(event.getKv().getKey(), event.getKv()));
      next.values().removeIf(kv -> kv.getVersion() == 0);
      states.put(++revision, next);
      history.put(revision, outcome.events());
    }
    return outcome.result();
  }

  private void end(long lease) {
    leases.remove(lease);
    TxnRequest.Builder deletes = TxnRequest.newBuilder();
    keysOf(lease)
        .forEach(key -> deletes.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(key));
    var _ = execute(deletes.build());
  }

  /** Evaluates a range request and returns its response or its error. */
  Object range(RangeRequest request) {
    return execute(request);
  }

  /** The events that a reader must receive from a revision on, without {@code prev_kv} at the compacted revision. */
  TreeMap<Long, List<Event>> historyFrom(long from, ByteString key, ByteString end) {
    TreeMap<Long, List<Event>> seen = new TreeMap<>();
    for (var entry : history.tailMap(from, true).entrySet()) {
      List<Event> events =
          entry.getValue().stream()
              .filter(event -> RequestModel.contains(event.getKv().getKey(), key, end))
              .map(event ->
                  entry.getKey() > compacted ? event : event.toBuilder().clearPrevKv().build())
              .toList();
      if (!events.isEmpty()) {
        seen.put(entry.getKey(), events);
      }
    }
    return seen;
  }

  /** The keys attached to a lease. */
  TreeSet<ByteString> keysOf(long lease) {
    TreeSet<ByteString> keys = new TreeSet<>(ORDER);
    at(revision).values().stream()
        .filter(kv -> kv.getLease() == lease)
        .forEach(kv -> keys.add(kv.getKey()));
    return keys;
  }
}

package io.balsa.kv.simulator.quota;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.SpaceReport;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.history.CommandLog;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * No put takes effect while the log has a NOSPACE alarm, but deletions and compactions are never refused for one. Each
 * member has the alarms of its applied index.
 */
final class AlarmOracle implements MemberListener, CallOracle {
  private final StoreRun run;
  private final CommandLog log = new CommandLog(this::onCommand);

  /** The alarms from each index on: the member's id, and the origin of its alarm. */
  private final NavigableMap<Long, Map<Long, Alarm.RaisedBy>> alarms =
      new TreeMap<>(Map.of(0L, Map.of()));

  private final Set<ByteString> unwritten = new HashSet<>();

  AlarmOracle(StoreRun run) {
    this.run = run;
    run.cluster().addListener(log);
    run.cluster().addListener(this);
    run.cluster().clients().observe(this);
    run.cluster().history().addListener((revision, events) -> events.forEach(this::onEvent));
  }

  /** Announces a unique value that a client is about to put. */
  void expect(ByteString value) {
    unwritten.add(value);
  }

  SortedMap<Long, Alarm.RaisedBy> active() {
    return new TreeMap<>(at(Long.MAX_VALUE));
  }

  private Map<Long, Alarm.RaisedBy> at(long index) {
    return Objects.requireNonNull(alarms.floorEntry(index)).getValue();
  }

  private void onCommand(KvCommand command, long index) {
    Map<Long, Alarm.RaisedBy> next = active();
    SpaceReport report = command.getSpaceReport();
    AlarmRequest request = command.getAlarm();
    if (report.getFull()) {
      run.reach("NOSPACE raised");
      next.putIfAbsent(report.getMemberId(), Alarm.RaisedBy.MEMBER);
    } else if (command.hasSpaceReport()) {
      run.reach("NOSPACE disarmed");
      next.remove(report.getMemberId(), Alarm.RaisedBy.MEMBER);
    } else if (command.hasMemberRemoved()) {
      next.remove(command.getMemberRemoved().getId());
    } else if (request.getAlarm() != AlarmType.NOSPACE) {
      return;
    } else if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE) {
      next.putIfAbsent(request.getMemberID(), Alarm.RaisedBy.OPERATOR);
    } else {
      next.remove(request.getMemberID());
    }
    alarms.put(index, next);
  }

  private void onEvent(Event event) {
    if (unwritten.remove(event.getKv().getValue())) {
      long index = log.indexOf(event.getKv().getValue());
      run.check(
          at(index).isEmpty(),
          "AlarmBlocksPuts",
          "the put at index %d ignores the alarms %s",
          index,
          at(index));
    }
  }

  @Override
  public void onApplied(MemberProcess process, List<Entry> commands, EntryId through) {
    process
        .engine()
        .ifPresent(engine -> {
          Map<Long, Alarm.RaisedBy> actual =
              engine.context().state().alarms().active().stream()
                  .filter(alarm -> alarm.type() == AlarmType.NOSPACE)
                  .collect(Collectors.toMap(Alarm::memberId, Alarm::raisedBy));
          run.check(
              actual.equals(at(through.index())),
              "SameAlarms",
              "%s has the alarms %s at %s instead of %s",
              process,
              actual,
              through,
              at(through.index()));
        });
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    boolean freesSpace = call.rpc() == Rpc.DELETE_RANGE || call.rpc() == Rpc.COMPACT;
    run.check(
        !freesSpace || !Statuses.is(status, KvError.NO_SPACE),
        "FullStoreShrinks",
        "%s was refused: %s",
        call,
        status);
  }
}

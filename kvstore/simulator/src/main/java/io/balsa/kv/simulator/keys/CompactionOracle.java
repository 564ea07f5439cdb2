package io.balsa.kv.simulator.keys;

import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import java.util.Optional;

/** Checks that compactions free their space, in spite of restarts and snapshots. Reads show whether they remove too much. */
public final class CompactionOracle implements Workload, CallOracle {

  private static final String PROPERTY = "HistoryRemoved";

  private final StoreRun run;
  private final SimCluster cluster;

  public CompactionOracle(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    cluster.clients().observe(this);
  }

  @Override
  public void onSend(SimCall call, Message response) {
    if (call.rpc() == Rpc.COMPACT
        && call.request() instanceof CompactionRequest request
        && request.getPhysical()) {
      run.check(
          leftover(call.member(), request.getRevision()).isEmpty(),
          PROPERTY,
          "%s responds before the history is removed",
          call);
    }
  }

  @Override
  public Optional<String> unsettled() {
    return cluster.running().stream()
        .flatMap(member -> leftover(member, cluster.history().compacted()).stream())
        .findFirst();
  }

  /** Checks that each member's count of its live bytes equals the size of its rows. */
  @Override
  public void check() {
    Tables.Span log = Tables.log(0, 0, Long.MAX_VALUE - 1);
    for (SimMember member : cluster.running()) {
      if (member.engine().isEmpty()
          || cluster.id(member).map(cluster.ledger()::isImpaired).orElse(true)) {
        continue;
      }
      KvStateMachine state = member.engine().orElseThrow().context().state();
      long bytes = 0;
      try (StoreSnapshot rows = state.retain().snapshot();
          StoreCursor events = rows.cursor(log.fromKey(), log.toKey(), Direction.UP)) {
        while (events.next()) {
          bytes += events.value().length;
        }
      }
      long counted = state.space().liveBytes();
      run.check(
          counted == Math.max(1, bytes),
          "LiveBytes",
          "%s counts %d bytes, but has %d",
          member,
          counted,
          bytes);
    }
  }

  /** Describes a row that no read at this revision or later needs. */
  private Optional<String> leftover(SimMember member, long compacted) {
    if (compacted <= 1
        || member.engine().isEmpty()
        || cluster.id(member).map(cluster.ledger()::isImpaired).orElse(true)) {
      return Optional.empty();
    }
    Tables.Span log = Tables.log(1, 0, compacted - 1);
    Tables.Span index = Tables.index(KeySpan.ZERO, KeySpan.ZERO);
    try (StoreSnapshot rows = member.engine().orElseThrow().context().state().retain().snapshot();
        StoreCursor events = rows.cursor(log.fromKey(), log.toKey(), Direction.UP);
        StoreCursor indexed = rows.cursor(index.fromKey(), index.toKey(), Direction.UP)) {
      while (events.next()) {
        HistoryPosition position = Tables.logPosition(events.key());
        KeyValue version =
            cluster.history().events(position.revision()).get(position.sub()).getKv();
        if (!version.equals(cluster.history().get(version.getKey(), compacted))) {
          return Optional.of(
              member + " keeps " + position + " after the compaction of " + compacted);
        }
      }
      while (indexed.next()) {
        if (Tables.indexRevision(indexed.key()) < compacted) {
          return Optional.of(member + " keeps an index row after the compaction of " + compacted);
        }
      }
      return Optional.empty();
    }
  }
}

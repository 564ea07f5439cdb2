package io.balsa.kv.simulator.watch;

import com.google.protobuf.Message;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.history.MessageText;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Checks the watch streams of all workloads at the instant at which a member sends a response: events are complete, ordered
 * and atomic, no response is ahead of its member, and in the end nothing is left undelivered.
 */
public final class WatchOracle implements Workload, CallOracle {

  private final StoreRun run;
  private final Map<SimCall, CheckedStream> streams = new LinkedHashMap<>();

  public WatchOracle(StoreRun run) {
    this.run = run;
  }

  @Override
  public void start() {
    run.cluster().clients().observe(this);
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (request instanceof WatchRequest watch) {
      streams
          .computeIfAbsent(call, key -> new CheckedStream(call, run.cluster().history()))
          .onRequest(watch);
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    if (response instanceof WatchResponse watch) {
      try {
        Objects.requireNonNull(streams.get(call)).onResponse(watch);
      } catch (AssertionError wrong) {
        throw run.violation(
            "Watches", "%s has sent %s: %s", call, MessageText.of(watch), MessageText.of(wrong));
      }
      run.reach(kind(watch));
    }
  }

  private static String kind(WatchResponse response) {
    if (CheckedStream.isTooLarge(response)) {
      return "watch too large";
    } else if (response.getCanceled()) {
      return response.getCompactRevision() > 0 ? "watch compacted" : "watch cancelled";
    } else if (response.getEventsCount() > 0) {
      return response.getFragment() ? "watch fragment" : "watch events";
    }
    return response.getCreated() ? "watch created" : "watch progress";
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    streams.remove(call);
  }

  @Override
  public Optional<String> unsettled() {
    return streams.values().stream().flatMap(stream -> stream.owed().stream()).findFirst();
  }
}

package io.balsa.kv.simulator.oracle;

import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.util.HashMap;
import java.util.Map;

/** Checks that no read shows a lower revision than its machine has shown before, even after a restart or a repair. */
public final class RevisionOracle implements Workload, CallOracle {
  private final StoreRun run;
  private final Map<SimMember, Long> shown = new HashMap<>();
  private final Map<SimCall, Long> shownAtRequest = new HashMap<>();

  public RevisionOracle(StoreRun run) {
    this.run = run;
    run.cluster().clients().observe(this);
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (call.rpc() == Rpc.RANGE || call.rpc() == Rpc.TXN) {
      shownAtRequest.put(call, shown.getOrDefault(call.member(), 0L));
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    long revision = header(response).getRevision();
    Long before = shownAtRequest.remove(call);
    run.check(
        before == null || revision >= before,
        "RevisionNeverFalls",
        "%s shows revision %d after %d",
        call,
        revision,
        before);
    shown.merge(call.member(), revision, Math::max);
  }

  private static ResponseHeader header(Message response) {
    if (response instanceof RangeResponse range) {
      return range.getHeader();
    } else if (response instanceof TxnResponse txn) {
      return txn.getHeader();
    } else if (response instanceof PutResponse put) {
      return put.getHeader();
    } else if (response instanceof WatchResponse watch) {
      return watch.getHeader();
    }
    return ResponseHeader.getDefaultInstance();
  }
}

package io.balsa.kv.simulator;

import static io.balsa.raft.testkit.world.World.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.oracle.LivenessOracle;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class WriteResponsesTest {
  private static final KeySpan LARGE = KeySpan.ofPrefix("large");
  private static final TxnRequest LIST = putAnd(LARGE.range());

  @AutoClose private final World world = new World(1, Set.of("small-limits"));
  private final StoreRun run = new StoreRun(world, RunScope.FULL);

  @Test
  void unreadResponsesAreBoundedAndStopOnlyWritesThatAskForData() {
    run.add(new LivenessOracle(run));
    run.execute();
    SimMember member = run.cluster().leader().orElseThrow();
    MemberContext context = member.engine().orElseThrow().context();
    MemoryBudget budget = context.memory().responses();
    SimClient client = run.cluster().clients().create("client").pin(member);
    run.served(client, Rpc.PUT, put("large", 200 << 10));
    budget.open().set(budget.bytesMax());

    List<SimCall> unread = new ArrayList<>();
    for (int burst = 0; burst < 3; burst++) {
      for (int i = 0; i < 15; i++) {
        unread.add(listWithoutReading(client));
      }
      world.sleep(500 * MILLI);
    }
    assertThat(budget.used()).isLessThanOrEqualTo(budget.bytesMax() * 5 / 4);

    long revision = context.state().events().currentRevision();
    assertThat(txn(client, LIST)).matches(reply -> reply.is(KvError.TOO_MANY_REQUESTS));
    assertThat(context.state().events().currentRevision()).isEqualTo(revision);
    RangeRequest.Builder small = KeySpan.ofPrefix("small").range();
    assertThat(txn(client, putAnd(small.clone().setLimit(1)))).matches(Reply::isOk);
    assertThat(txn(client, putAnd(small.clearRangeEnd()))).matches(Reply::isOk);

    unread.forEach(SimCall::cancel);
    world.sleep(500 * MILLI);
    assertThat(txn(client, LIST)).matches(Reply::isOk);
  }

  private static SimCall listWithoutReading(SimClient client) {
    SimCall call = client.open(Rpc.TXN, Receiver.of(response -> {}, status -> {}));
    call.stopReading();
    call.send(LIST);
    call.halfClose();
    return call;
  }

  private Reply<Object> txn(SimClient client, TxnRequest request) {
    return world.join(client.call(Rpc.TXN, request));
  }

  private static TxnRequest putAnd(RangeRequest.Builder range) {
    return TxnRequest.newBuilder()
        .addSuccess(RequestOp.newBuilder().setRequestPut(put("small", 1)))
        .addSuccess(RequestOp.newBuilder().setRequestRange(range))
        .build();
  }

  private static PutRequest put(String key, int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .build();
  }
}

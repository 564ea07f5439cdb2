package io.balsa.kv.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.rpc.CallStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class LeaderRequirementTest {
  private static final CallStatus NO_LEADER =
      new CallStatus(Code.UNAVAILABLE, "etcdserver: no leader");

  private final TestMember member = new TestMember();
  private final List<BidiCall<Message, Message>> opened = new ArrayList<>();

  LeaderRequirementTest() {
    member.handlers.<Message, Message>bidi(Rpc.WATCH, opened::add);
    member.handlers.<Message, Message>bidi(Rpc.LEASE_KEEP_ALIVE, opened::add);
    member.handlers.unary(
        Rpc.LEASE_LEASES, (request, call) -> CompletableFuture.completedFuture(request));
  }

  private ScriptedClient requiringLeader(Rpc rpc) {
    return new ScriptedClient(member.dispatcher, rpc, Map.of("hasleader", "true"));
  }

  private void sendToAllAfterElectionTimeout() {
    member.runtime.advance(TestMember.ELECTION);
    opened.forEach(call -> call.send(Empty.getDefaultInstance()));
  }

  @Test
  void streamsEndWhenLeaderIsMissingTooLong() {
    ScriptedClient keepAlive = requiringLeader(Rpc.LEASE_KEEP_ALIVE);
    ScriptedClient watch = requiringLeader(Rpc.WATCH);
    ScriptedClient unconditional = new ScriptedClient(member.dispatcher, Rpc.WATCH);
    member.setLeader(false);

    sendToAllAfterElectionTimeout();
    assertThat(keepAlive.end).isCompletedWithValue(NO_LEADER);
    assertThat(watch.sent).hasSize(1);

    sendToAllAfterElectionTimeout();
    assertThat(watch.end).isCompletedWithValue(NO_LEADER);
    assertThat(watch.sent).hasSize(1);
    assertThat(unconditional.sent).hasSize(2);
    assertThat(opened).extracting(Call::isClosed).containsExactly(true, true, false);
  }

  @Test
  void streamsSurviveElection() {
    ScriptedClient watch = requiringLeader(Rpc.WATCH);
    member.setLeader(false);
    sendToAllAfterElectionTimeout();
    member.setLeader(true);
    member.setLeader(false);
    sendToAllAfterElectionTimeout();
    assertThat(watch.sent).hasSize(2);
    sendToAllAfterElectionTimeout();
    assertThat(watch.end).isCompletedWithValue(NO_LEADER);
  }

  @Test
  void newCallsAreRejectedWithoutLeader() {
    member.setLeader(false);
    assertThat(requiringLeader(Rpc.WATCH).end).isCompletedWithValue(NO_LEADER);
    assertThat(requiringLeader(Rpc.LEASE_LEASES).end).isCompletedWithValue(NO_LEADER);
    ScriptedClient unconditional = new ScriptedClient(member.dispatcher, Rpc.LEASE_LEASES);
    unconditional.sendOnly(Empty.getDefaultInstance());
    assertThat(unconditional.end).isCompletedWithValue(CallStatus.OK);
    assertThat(opened).isEmpty();
  }
}

package io.balsa.kv.simulator.lock;

import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.CampaignResponse;
import io.balsa.kv.proto.election.LeaderKey;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.LeaderResponse;
import io.balsa.kv.proto.election.ProclaimRequest;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.history.MessageText;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Checks the values of elections: what candidates write, and what clients read and observe. */
final class ElectionOracle implements CallOracle {
  private static final String PROPERTY = "ElectionResponses";
  private static final long NOTICE_NANOS_MAX = SECOND;

  private final StoreRun run;
  private final History history;
  private final Queues queues;
  private final Map<SimCall, Progress> open = new LinkedHashMap<>();

  private final class Progress {
    /** The oldest revision that the next response may show. */
    long revision = history.revision();

    KeyValue sent = KeyValue.getDefaultInstance();

    /** The last time at which the member owed this observer no response. */
    long currentNanos = run.now();
  }

  ElectionOracle(StoreRun run, Queues queues) {
    this.run = run;
    this.history = queues.history();
    this.queues = queues;
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (request instanceof LeaderRequest
        || request instanceof CampaignRequest
        || request instanceof ProclaimRequest) {
      open.put(call, new Progress());
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    Progress progress = open.get(call);
    if (progress == null) {
      return;
    }
    if (call.request() instanceof CampaignRequest campaign) {
      checkWritten(call, progress, ((CampaignResponse) response).getLeader(), campaign.getValue());
    } else if (call.request() instanceof ProclaimRequest proclaim) {
      checkWritten(call, progress, proclaim.getLeader(), proclaim.getValue());
    } else {
      checkLeader(call, progress, ((LeaderResponse) response).getKv());
    }
  }

  private void checkWritten(SimCall call, Progress progress, LeaderKey leader, ByteString value) {
    boolean isWritten =
        queues
            .since(progress.revision)
            .mapToObj(revision -> history.get(leader.getKey(), revision))
            .anyMatch(kv ->
                kv != null
                    && kv.getCreateRevision() == leader.getRev()
                    && kv.getLease() != 0
                    && kv.getValue().equals(value));
    run.check(
        isWritten,
        PROPERTY,
        "%s succeeds, but the key of revision %d lacks its value or its lease",
        call,
        leader.getRev());
  }

  private void checkLeader(SimCall call, Progress progress, KeyValue leader) {
    KeyValue previous = progress.sent;
    boolean skipsValue =
        leader.getCreateRevision() == previous.getCreateRevision()
            && leader.getVersion() > previous.getVersion() + 1;
    run.check(
        !skipsValue || history.compacted() > progress.revision,
        PROPERTY,
        "%s skips a value before revision %d",
        call,
        leader.getModRevision());
    advance(call, progress, Optional.of(leader));
    progress.sent = leader;
    progress.currentNanos = run.now();
    run.reach("leader observed");
  }

  private void advance(SimCall call, Progress progress, Optional<KeyValue> leader) {
    progress.revision =
        queues
            .since(progress.revision)
            .filter(revision -> queues.holder(name(call), revision).equals(leader))
            .findFirst()
            .orElseThrow(() ->
                run.violation(
                    PROPERTY,
                    "%s reports the leader %s, which is false since revision %d",
                    call,
                    leader.map(MessageText::of).orElse("none"),
                    progress.revision));
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    Progress progress = open.remove(call);
    if (progress != null && Statuses.is(status, KvError.ELECTION_NO_LEADER)) {
      advance(call, progress, Optional.empty());
    } else if (Statuses.is(status, KvError.ELECTION_NOT_LEADER)
        && call.request() instanceof ProclaimRequest proclaim) {
      LeaderKey leader = proclaim.getLeader();
      run.check(
          queues.ticket(leader.getKey(), history.revision()) != leader.getRev(),
          PROPERTY,
          "%s is refused, but the key of revision %d exists",
          call,
          leader.getRev());
    }
  }

  /** Checks that the observers on stable members learn of the current leader. */
  void checkObservers() {
    open.forEach((call, progress) -> {
      boolean isOwed =
          call.rpc() == Rpc.OBSERVE
              && run.isStable(call.member())
              && !call.isDisturbed()
              && !queues.holder(name(call)).orElse(progress.sent).equals(progress.sent);
      if (!isOwed) {
        progress.currentNanos = run.now();
      }
      run.check(
          run.now() - progress.currentNanos <= NOTICE_NANOS_MAX,
          PROPERTY,
          "%s doesn't report the current leader",
          call);
    });
  }

  private static ByteString name(SimCall call) {
    return ((LeaderRequest) call.request()).getName();
  }
}

package io.balsa.kv.simulator.oracle;

import com.google.protobuf.Message;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddResponse;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.MemberListResponse;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.proto.MemberPromoteResponse;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.MemberRemoveResponse;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.run.MemberLedger;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.model.Membership;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Checks that clients see only committed member lists, which are up to date unless the request allows stale ones, and that a
 * voter that is listed as started has data.
 */
public final class MemberListOracle implements Workload, CallOracle {
  private static final String PROPERTY = "TrueMemberList";

  private final StoreRun run;
  private final MemberLedger ledger;
  private final Map<SimCall, MemberList> listAtRequest = new HashMap<>();

  public MemberListOracle(StoreRun run) {
    this.run = run;
    this.ledger = run.cluster().ledger();
    run.cluster().clients().observe(this);
    ledger.onChange(previous -> checkCommitted(ledger.list()));
  }

  private void checkCommitted(MemberList list) {
    for (Member member : list.members()) {
      MemberId id = new MemberId(member.getID());
      boolean looksLikeACopy = MemberList.isStarted(member) && !ledger.isImpaired(id.toNodeId());
      run.check(
          !looksLikeACopy || !list.isPendingVoter(id),
          PROPERTY,
          "%s is listed as a started voter, but counts towards no quorum",
          id);
    }
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (request instanceof MemberListRequest list && list.getLinearizable()) {
      listAtRequest.put(call, run.cluster().ledger().list());
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    if (response instanceof MemberListResponse list) {
      checkShown(call, list.getMembersList());
    } else if (response instanceof MemberAddResponse add) {
      checkShown(call, add.getMembersList());
      run.check(
          wasAdded(new MemberId(add.getMember().getID())),
          PROPERTY,
          "%s has succeeded without an effect",
          call);
    } else if (response instanceof MemberRemoveResponse remove) {
      checkShown(call, remove.getMembersList());
      MemberId id = new MemberId(((MemberRemoveRequest) call.request()).getID());
      run.check(
          !ledger.committed().contains(id.toNodeId()),
          PROPERTY,
          "%s has succeeded, but %s is still a member",
          call,
          id);
    } else if (response instanceof MemberPromoteResponse promote) {
      checkShown(call, promote.getMembersList());
      MemberId id = new MemberId(((MemberPromoteRequest) call.request()).getID());
      run.check(
          !ledger.list().isLearner(id),
          PROPERTY,
          "%s has succeeded, but %s is still a learner",
          call,
          id);
    }
  }

  /**
   * Checks that a returned member list omits no change from before the call, and shows none that hasn't happened. This suffices,
   * because ids are never reused.
   */
  private void checkShown(SimCall call, List<Member> members) {
    MemberList now = run.cluster().ledger().list();
    MemberList before =
        Objects.requireNonNullElseGet(
            listAtRequest.remove(call), () -> new MemberList(Membership.NONE));
    List<MemberId> shown = members.stream().map(member -> new MemberId(member.getID())).toList();
    for (MemberId id : shown) {
      run.check(
          wasAdded(id) && !before.wasRemoved(id),
          PROPERTY,
          "%s shows %s, which is no member",
          call,
          id);
    }
    for (Member member : before.members()) {
      MemberId id = new MemberId(member.getID());
      run.check(shown.contains(id) || now.wasRemoved(id), PROPERTY, "%s omits %s", call, id);
    }
  }

  private boolean wasAdded(MemberId id) {
    return ledger.list().member(id).isPresent() || ledger.list().wasRemoved(id);
  }
}

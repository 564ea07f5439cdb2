package io.balsa.kv.simulator.maintenance;

import com.google.protobuf.Message;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.HashMap;
import java.util.Map;

/** Checks that the members agree on the leader of each term, and that their checksums are those of the history. */
final class StatusOracle implements CallOracle {

  private record Term(long cluster, long term) {}

  private final StoreRun run;
  private final Map<Term, Long> leaders = new HashMap<>();

  StatusOracle(StoreRun run) {
    this.run = run;
  }

  @Override
  public void onSend(SimCall call, Message response) {
    if (response instanceof HashKVResponse hash) {
      checkHash(call, hash);
    } else if (response instanceof StatusResponse status) {
      checkLeader(call, status.getHeader(), status.getRaftTerm(), status.getLeader());
      run.check(
          status.getRaftAppliedIndex() <= status.getRaftIndex()
              && status.getDbSizeInUse() <= status.getDbSize(),
          "TrueStatus",
          "%s contradicts itself: %s",
          call,
          status);
    } else if (response instanceof ClusterStatusResponse cluster) {
      cluster
          .getElectionsList()
          .forEach(won -> checkLeader(call, cluster.getHeader(), won.getTerm(), won.getLeader()));
      cluster.getMembersList().stream()
          .filter(MemberStatus::hasDetails)
          .forEach(member -> checkMember(call, cluster.getHeader(), member));
    }
  }

  private void checkHash(SimCall call, HashKVResponse hash) {
    // Skip a revision without keys: as in etcd, its checksum changes when it is compacted.
    if (!run.cluster()
        .history()
        .range(RestoredState.ALL, RestoredState.ALL, hash.getHashRevision())
        .isEmpty()) {
      run.reach("checksums compared");
      run.check(
          hash.getHash()
              == HashModel.of(
                  run.cluster().history(), hash.getCompactRevision(), hash.getHashRevision()),
          "EqualHashes",
          "%s has a wrong checksum: %s",
          call,
          hash);
    }
  }

  private void checkMember(SimCall call, ResponseHeader header, MemberStatus member) {
    MemberDetails details = member.getDetails();
    run.check(
        details.getId() == member.getMember().getID()
            && details.getRevision() <= run.cluster().history().revision(),
        "TrueStatus",
        "%s reports %s",
        call,
        member);
    if (details.getRole() == MemberDetails.Role.LEADER) {
      checkLeader(call, header, details.getTerm(), details.getId());
    }
  }

  private void checkLeader(SimCall call, ResponseHeader header, long term, long leader) {
    if (leader != 0) {
      long first = leaders.computeIfAbsent(new Term(header.getClusterId(), term), key -> leader);
      run.check(
          first == leader,
          "TrueStatus",
          "%s names %x as the leader of term %d, but it was %x",
          call,
          leader,
          term,
          first);
    }
  }
}

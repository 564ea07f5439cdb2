package io.balsa.examples.cluster;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.testkit.cluster.ClusterMember;
import picocli.CommandLine.Command;

/** {@code cluster promote NAME}: makes a learner a voter. */
@Command(
    name = "promote",
    description = "Makes a learner a voter. Fails if the learner hasn't caught up.",
    mixinStandardHelpOptions = true)
final class PromoteCommand extends MemberCommand {

  @Override
  String act(StateFile file, ClusterMember member) {
    StoreClient client = Membership.connect(file.cluster(), member);
    var request = MemberPromoteRequest.newBuilder().setID(Membership.find(client, member).getID());
    Membership.print(client.cluster().memberPromote(request.build()).getMembersList(), out());
    return "is a voter now";
  }
}

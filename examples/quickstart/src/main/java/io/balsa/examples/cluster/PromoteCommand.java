package io.balsa.examples.cluster;

import io.balsa.kv.testkit.client.EtcdClient;
import io.balsa.kv.testkit.cluster.ClusterMember;
import picocli.CommandLine.Command;

/** {@code cluster promote NAME}. */
@Command(
    name = "promote",
    description = "Makes a learner a voter. Fails if the learner hasn't caught up.",
    mixinStandardHelpOptions = true)
final class PromoteCommand extends MemberCommand {

  @Override
  String act(StateFile file, ClusterMember member) {
    EtcdClient client = Membership.connect(file.cluster(), member);
    Membership.print(client.promoteMember(Membership.find(client, member).getID()), out());
    return "is a voter now";
  }
}

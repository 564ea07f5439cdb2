package io.balsa.examples.cluster;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import picocli.CommandLine.Command;

/** {@code cluster remove NAME}: permanently removes a member from the cluster, and deletes its data. */
@Command(
    name = "remove",
    description = {
      "Permanently removes a member from the cluster and deletes its data.",
      "A running member stops when it learns of its removal."
    },
    mixinStandardHelpOptions = true)
final class RemoveCommand extends MemberCommand {

  @Override
  String act(StateFile file, ClusterMember member) {
    StoreClient client = Membership.connect(file.cluster(), member);
    var request = MemberRemoveRequest.newBuilder().setID(Membership.find(client, member).getID());
    var remaining = Membership.change(out(), () -> client.cluster().memberRemove(request.build()));
    member.awaitExit();
    Trees.delete(member.dir());
    file.cluster().exclude(member);
    file.save();
    Membership.print(remaining.getMembersList(), out());
    return "removed; its data is deleted";
  }
}

package io.balsa.examples.cluster;

import io.balsa.kv.proto.Member;
import io.balsa.kv.testkit.client.EtcdClient;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code cluster remove NAME}. */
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
    EtcdClient client = Membership.connect(file.cluster(), member);
    Member known = Membership.find(client, member);
    List<Member> remaining = Membership.change(out(), () -> client.removeMember(known.getID()));
    member.awaitExit();
    Trees.delete(member.dir());
    file.cluster().exclude(member);
    file.save();
    Membership.print(remaining, out());
    return "removed; its data is deleted";
  }
}

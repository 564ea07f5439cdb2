package io.balsa.kv.ctl;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Ids;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberRemoveRequest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl member remove} removes members from the cluster. */
@Command(
    name = "remove",
    description = "Removes members from the cluster. Their processes exit with code 4.")
final class MemberRemoveCommand implements Callable<Integer> {
  @Parameters(paramLabel = "MEMBER", arity = "1..*", description = "Names or ids of members.")
  private List<String> members = List.of();

  @Option(
      names = "--ignore-not-found",
      description = "Succeed if the cluster has no such member, for example in scripts.")
  private boolean ignoresMissing;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() {
    List<Member> all = client.store().members();
    for (String wanted : members) {
      Optional<Long> found = Ids.findMember(wanted, all);
      if (found.isEmpty() && !ignoresMissing) {
        throw new CtlException("the cluster has no member " + wanted);
      }
      found.ifPresent(this::remove);
    }
    return BalsaCtl.SUCCESS;
  }

  private void remove(long id) {
    var response =
        client.store().cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
    client.print(MemberCommand.reply(response, response.getHeader(), id, "removed from"));
  }
}

package io.balsa.kv.ctl;

import com.google.protobuf.Message;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.CsvField;
import io.balsa.kv.ctl.client.Ids;
import io.balsa.kv.ctl.output.FieldText;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.ctl.output.TextTable;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.MemberListResponse;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.proto.MemberUpdateRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.MemberStatus;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl member} shows and changes the members of a running cluster. */
@Command(
    name = "member",
    description = "Shows and changes the members of a running cluster.",
    subcommands = {MemberJoinCommand.class, MemberRemoveCommand.class, HelpCommand.class})
final class MemberCommand {
  @Spec private CommandSpec command = CommandSpec.create();

  /** The consistency of the member list: linearizable ({@code l}) or serializable ({@code s}). */
  enum Consistency {
    l,
    s
  }

  @Command(name = "list", description = "Lists the members.")
  @OutputFormats({
    Printer.Format.simple,
    Printer.Format.json,
    Printer.Format.fields,
    Printer.Format.protobuf,
    Printer.Format.table
  })
  int list(
      @Mixin Client client,
      @Option(
              names = "--consistency",
              defaultValue = "l",
              paramLabel = "l|s",
              description =
                  "'l' returns the latest list, 's' that of the member, which may be older"
                      + " (${DEFAULT-VALUE}).")
          Consistency consistency) {
    MemberListResponse response =
        client
            .store()
            .cluster()
            .memberList(
                MemberListRequest.newBuilder()
                    .setLinearizable(consistency == Consistency.l)
                    .build());
    TextTable table =
        new TextTable(
            List.of("ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"),
            response.getMembersList().stream().map(MemberCommand::row).toList());
    Printer printer = client.printer();
    if (printer.format() == Printer.Format.table) {
      printer.print(table, text -> {}, List.of());
      if (!response.getMembersList().stream().allMatch(MemberList::isStarted)) {
        explainPendingVoters(client);
      }
      return BalsaCtl.SUCCESS;
    }
    printer.print(
        Reply.of(response, response.getHeader())
            .withMemberIds()
            .simple(text -> table.rows().forEach(row -> text.line(String.join(", ", row))))
            .fields(text -> response.getMembersList().forEach(member -> fields(text, member))));
    return BalsaCtl.SUCCESS;
  }

  /** Prints a note for each voter that counts towards no quorum yet. Uses stderr, so that the table stays the same as etcdctl's. */
  private void explainPendingVoters(Client client) {
    try {
      client
          .store()
          .admin()
          .clusterStatus(ClusterStatusRequest.getDefaultInstance())
          .getMembersList()
          .stream()
          .filter(MemberStatus::getPendingVoter)
          .forEach(member ->
              command
                  .commandLine()
                  .getErr()
                  .println(
                      UserText.line(MemberId.nameOf(member.getMember()))
                          + " is a pending voter: it counts towards no quorum until it has caught up"));
    } catch (StatusRuntimeException e) {
      return; // The server is etcd, or the user may not read the status.
    }
  }

  private static List<String> row(Member member) {
    return List.of(
        Long.toHexString(member.getID()),
        member.getName().isEmpty() ? "unstarted" : "started",
        member.getName(),
        String.join(",", member.getPeerURLsList()),
        String.join(",", member.getClientURLsList()),
        Boolean.toString(member.getIsLearner()));
  }

  private static void fields(FieldText text, Member member) {
    text.memberId("ID", member.getID());
    text.text("Name", member.getName());
    member.getPeerURLsList().forEach(url -> text.text("PeerURL", url));
    member.getClientURLsList().forEach(url -> text.text("ClientURL", url));
    text.value("IsLearner", member.getIsLearner());
    text.emptyLine();
  }

  @Command(
      name = "add",
      description = "Adds a member, and prints the settings for its first start.",
      footer = {"", "'balsactl member join' does the same, and can safely be repeated."})
  int add(
      @Mixin Client client,
      @Parameters(paramLabel = "NAME", description = "Name of the new member.") String name,
      @Option(
              names = "--peer-urls",
              required = true,
              split = ",",
              converter = CsvField.class,
              paramLabel = "URL",
              description = "URLs at which the other members reach the new member.")
          List<String> peerUrls,
      @Option(names = "--learner", description = "The member doesn't vote until it is promoted.")
          boolean isLearner) {
    var response =
        client
            .store()
            .cluster()
            .memberAdd(
                MemberAddRequest.newBuilder()
                    .addAllPeerURLs(peerUrls)
                    .setIsLearner(isLearner)
                    .build());
    long id = response.getMember().getID();
    String initialCluster =
        response.getMembersList().stream()
            .flatMap(member ->
                member.getPeerURLsList().stream()
                    .map(url -> (member.getID() == id ? name : member.getName()) + "=" + url))
            .collect(Collectors.joining(","));
    client.print(
        Reply.of(response, response.getHeader())
            .withMemberIds()
            .simple(text -> {
              text.line(
                  "Member %16x added%sto cluster %16x"
                      .formatted(
                          id,
                          isLearner ? " as learner " : " ",
                          response.getHeader().getClusterId()));
              text.line("");
              text.line(assignment("ETCD_NAME", name));
              text.line(assignment("ETCD_INITIAL_CLUSTER", initialCluster));
              text.line(assignment("ETCD_INITIAL_ADVERTISE_PEER_URLS", String.join(",", peerUrls)));
              text.line("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
            }));
    return BalsaCtl.SUCCESS;
  }

  /** Uses etcdctl's double quotes, unless a shell would interpret the value in them. */
  private static String assignment(String variable, String value) {
    boolean isInert = UserText.exact(value).equals(value) && !value.matches(".*[$`!].*");
    return variable + "=" + (isInert ? '"' + value + '"' : UserText.shellWord(value));
  }

  @Command(
      name = "update",
      description = "Changes the URLs at which the other members reach a member.")
  int update(
      @Mixin Client client,
      @Parameters(paramLabel = "MEMBER", description = "Name or id of the member.") String member,
      @Option(
              names = "--peer-urls",
              required = true,
              split = ",",
              converter = CsvField.class,
              paramLabel = "URL",
              description = "The new URLs.")
          List<String> peerUrls) {
    long id = Ids.member(member, client.store().members());
    var response =
        client
            .store()
            .cluster()
            .memberUpdate(
                MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(peerUrls).build());
    client.print(reply(response, response.getHeader(), id, "updated in"));
    return BalsaCtl.SUCCESS;
  }

  @Command(name = "promote", description = "Lets a learner vote.")
  int promote(
      @Mixin Client client,
      @Parameters(paramLabel = "MEMBER", description = "Name or id of the member.") String member) {
    long id = Ids.member(member, client.store().members());
    var response =
        client.store().cluster().memberPromote(MemberPromoteRequest.newBuilder().setID(id).build());
    client.print(reply(response, response.getHeader(), id, "promoted in"));
    return BalsaCtl.SUCCESS;
  }

  /** @param change a verb and a preposition, for example "removed from" */
  static Reply reply(Message response, ResponseHeader header, long member, String change) {
    return Reply.of(response, header)
        .withMemberIds()
        .line("Member %16x %s cluster %16x".formatted(member, change, header.getClusterId()));
  }
}

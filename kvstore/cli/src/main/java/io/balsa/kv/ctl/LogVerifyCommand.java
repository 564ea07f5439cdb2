package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.model.MemberId;
import io.balsa.raft.file.FileLogAudit;
import io.balsa.raft.file.FileLogAudit.Finding;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RestoredState;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.LongAdder;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl log verify} verifies the checksums of all records and entries of a log. */
@Command(
    name = "verify",
    description =
        "Verifies the checksums of all records and entries of a log. Doesn't change the log.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:the log is undamaged, or only its last write is incomplete after a crash",
      "1:the log is damaged, missing or in use",
      "2:invalid command line"
    })
final class LogVerifyCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIR", description = "Data directory of a stopped member, or its log.")
  private Path dir = Path.of("");

  @Mixin private Output output = new Output();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    try (OfflineMemberLog log = OfflineMemberLog.at(dir);
        FileLogAudit audit = log.audit()) {
      print(log, audit);
      return audit.isDamaged() ? BalsaCtl.FAILED : BalsaCtl.SUCCESS;
    }
  }

  /** The readable part of a group's log. */
  private record Group(GroupId id, RestoredState log, long payloadBytes) {
    static Group read(FileLogAudit audit, GroupId id, RestoredState log) {
      LongAdder bytes = new LongAdder();
      audit.readChunks(
          id,
          log.base().index() + 1,
          log.lastIndex() + 1,
          chunk -> chunk.forEach(entry -> bytes.add(entry.payload().size())));
      return new Group(id, log, bytes.sum());
    }

    long entries() {
      return log.lastIndex() - log.base().index();
    }
  }

  private void print(OfflineMemberLog log, FileLogAudit audit) {
    PrintWriter out = command.commandLine().getOut();
    List<Group> groups = new ArrayList<>();
    audit.groups().forEach((id, state) -> groups.add(Group.read(audit, id, state)));
    if (output.isJson()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("log", log.directory().toString());
      fields.put("ok", !audit.isDamaged());
      fields.put("groups", groups.stream().map(LogVerifyCommand::json).toList());
      fields.put("findings", audit.findings().stream().map(LogVerifyCommand::json).toList());
      out.println(Output.json(fields));
      return;
    }
    List<List<String>> lines = new ArrayList<>();
    lines.add(
        List.of(
            "GROUP", "INCARNATION", "TERM", "VOTE", "STARTS AFTER", "LAST", "ENTRIES", "PAYLOAD"));
    groups.forEach(group -> lines.add(cells(group)));
    Output.columns(out, lines);
    audit.findings().forEach(finding -> out.println(line(finding)));
    if (!audit.isDamaged()) {
      out.println("The log in " + log.directory() + " is undamaged");
      return;
    }
    for (Group group : groups) {
      out.println(
          "The log of " + group.id() + " is unreadable after entry " + group.log().lastIndex());
    }
    out.println(
        "If no other member has the data, make a new cluster from what is readable: balsactl restore DATA_DIR --data-dir DATA_DIR");
  }

  static String line(Finding finding) {
    return (finding.isCorruption() ? "DAMAGED: " : "note: ") + finding.description();
  }

  private static List<String> cells(Group group) {
    RestoredState log = group.log();
    return List.of(
        group.id().toString(),
        Long.toString(log.incarnation()),
        Long.toString(log.hardState().term()),
        log.hardState().votedFor().map(LogVerifyCommand::asPrinted).orElse("-"),
        log.base().last().toString(),
        Long.toString(log.lastIndex()),
        Long.toString(group.entries()),
        Output.bytes(group.payloadBytes()));
  }

  private static Map<String, Object> json(Finding finding) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("damage", finding.isCorruption());
    fields.put("what", finding.description());
    return fields;
  }

  private static Map<String, Object> json(Group group) {
    RestoredState log = group.log();
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("group", group.id().value());
    fields.put("starts", log.incarnation());
    fields.put("term", log.hardState().term());
    fields.put("votedFor", log.hardState().votedFor().map(LogVerifyCommand::asPrinted).orElse(""));
    fields.put("baseTerm", log.base().last().term());
    fields.put("baseIndex", log.base().index());
    fields.put("lastIndex", log.lastIndex());
    fields.put("entries", group.entries());
    fields.put("payloadBytes", group.payloadBytes());
    return fields;
  }

  /** Raft pads the id of a member of the store with zeros, which all other output omits. */
  private static String asPrinted(NodeId node) {
    return node.value().matches("[0-9a-f]{16}") ? MemberId.of(node).toString() : node.value();
  }
}

package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.FieldText;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.output.TextTable;
import io.balsa.kv.proto.StatusResponse;
import java.util.List;
import java.util.Map;

/** The output of {@code balsactl endpoint status}. Stateless. */
final class StatusText {
  private static final int PERCENT = 100;
  private static final List<String> COLUMNS =
      List.of(
          "endpoint",
          "ID",
          "version",
          "storage version",
          "db size",
          "in use",
          "percentage not in use",
          "quota",
          "is leader",
          "is learner",
          "raft term",
          "raft index",
          "raft applied index",
          "errors",
          "downgrade target version",
          "downgrade enabled");

  private StatusText() {}

  static void print(Map<String, StatusResponse> members, Client client) {
    client
        .printer()
        .print(
            new TextTable(
                COLUMNS,
                members.entrySet().stream()
                    .map(member -> row(member.getKey(), member.getValue()))
                    .toList()),
            text -> members.forEach((url, status) -> fields(text, url, status)),
            EndpointCommand.json(members, "Status"));
  }

  private static List<String> row(String url, StatusResponse status) {
    long unused = PERCENT - status.getDbSizeInUse() * PERCENT / Math.max(1, status.getDbSize());
    return List.of(
        url,
        Long.toHexString(status.getHeader().getMemberId()),
        status.getVersion(),
        status.getStorageVersion(),
        Output.bytes(status.getDbSize()),
        Output.bytes(status.getDbSizeInUse()),
        unused + "%",
        Output.bytes(status.getDbSizeQuota()),
        Boolean.toString(status.getLeader() == status.getHeader().getMemberId()),
        Boolean.toString(status.getIsLearner()),
        Long.toUnsignedString(status.getRaftTerm()),
        Long.toUnsignedString(status.getRaftIndex()),
        Long.toUnsignedString(status.getRaftAppliedIndex()),
        String.join(", ", status.getErrorsList()),
        status.getDowngradeInfo().getTargetVersion(),
        Boolean.toString(status.getDowngradeInfo().getEnabled()));
  }

  private static void fields(FieldText text, String url, StatusResponse status) {
    text.header(status.getHeader());
    text.text("Version", status.getVersion());
    text.text("StorageVersion", status.getStorageVersion());
    text.value("DBSize", status.getDbSize());
    text.value("DBSizeInUse", status.getDbSizeInUse());
    text.value("DBSizeQuota", status.getDbSizeQuota());
    text.value("Leader", Long.toUnsignedString(status.getLeader()));
    text.value("IsLearner", status.getIsLearner());
    text.value("RaftIndex", Long.toUnsignedString(status.getRaftIndex()));
    text.value("RaftAppliedIndex", Long.toUnsignedString(status.getRaftAppliedIndex()));
    text.value("Errors", "[" + String.join(" ", status.getErrorsList()) + "]");
    text.text("Endpoint", url);
    text.text("DowngradeTargetVersion", status.getDowngradeInfo().getTargetVersion());
    text.value("DowngradeEnabled", status.getDowngradeInfo().getEnabled());
    text.emptyLine();
  }
}

package io.balsa.kv.ctl.cluster;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmResponse;
import io.balsa.kv.proto.MaintenanceGrpc;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;

/** {@code balsactl alarm} lists and disarms alarms, such as NOSPACE. */
@Command(
    name = "alarm",
    description = "Shows and ends alarms, such as that of a full store.",
    subcommands = HelpCommand.class)
public final class AlarmCommand {

  @Command(name = "list", description = "Lists all alarms.")
  int list(@Mixin Client client) {
    print(client, client.store().maintenance().alarm(AlarmRequest.getDefaultInstance()));
    return 0;
  }

  @Command(name = "disarm", description = "Ends all alarms.")
  int disarm(@Mixin Client client) {
    MaintenanceGrpc.MaintenanceBlockingStub members = client.store().maintenance();
    AlarmResponse.Builder ended = AlarmResponse.newBuilder();
    for (AlarmMember alarm : members.alarm(AlarmRequest.getDefaultInstance()).getAlarmsList()) {
      ended.addAllAlarms(
          members
              .alarm(
                  AlarmRequest.newBuilder()
                      .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                      .setMemberID(alarm.getMemberID())
                      .setAlarm(alarm.getAlarm())
                      .build())
              .getAlarmsList());
    }
    print(client, ended.build());
    return 0;
  }

  private static void print(Client client, AlarmResponse response) {
    client.print(
        Reply.of(response, response.getHeader())
            .simple(text ->
                response
                    .getAlarmsList()
                    .forEach(alarm ->
                        text.line(
                            "memberID:%s alarm:%s"
                                .formatted(
                                    Long.toUnsignedString(alarm.getMemberID()), alarm.getAlarm()))))
            .fields(text ->
                response
                    .getAlarmsList()
                    .forEach(alarm -> {
                      text.memberId("MemberID", alarm.getMemberID());
                      text.value("AlarmType", alarm.getAlarm());
                      text.emptyLine();
                    })));
  }
}

package io.balsa.raft.server.former;

import io.balsa.raft.model.Internal;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import java.time.Instant;
import java.util.Optional;

/** Converts {@link FormerData} for the report of a host, and back. */
@Internal
@SuppressWarnings("exports") // Only this module uses it.
public final class FormerReports {
  private FormerReports() {}

  public static HostReport.Former encode(FormerData data) {
    return HostReport.Former.newBuilder()
        .setName(data.name())
        .setGroup(data.group().orElse(""))
        .setReason(data.reason().name())
        .setMillis(data.time().toEpochMilli())
        .setBytes(data.sizeBytes())
        .build();
  }

  public static FormerData decode(HostReport.Former wire) {
    return new FormerData(
        wire.getName(),
        Optional.of(wire.getGroup()).filter(group -> !group.isEmpty()),
        FormerFolder.reasonNamed(wire.getReason()),
        Instant.ofEpochMilli(wire.getMillis()),
        wire.getBytes());
  }
}

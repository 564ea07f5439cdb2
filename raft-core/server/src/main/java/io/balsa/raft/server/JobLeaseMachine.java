package io.balsa.raft.server;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand;
import io.balsa.raft.server.wire.JobLeasesWire.JobLease;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The state of {@link JobLeases}. Commands contain only durations, which count from the time of their entry. */
final class JobLeaseMachine implements StateMachine.Timed<Bytes> {
  static final Bytes GRANTED = Bytes.wrap(new byte[] {1});

  private final Map<String, JobLease> leases = new TreeMap<>();

  @Override
  public Bytes apply(Entry entry) {
    JobCommand command = parse(entry.payload());
    long now = entry.timeMillis();
    leases.values().removeIf(lease -> lease.getEndMillis() <= now);
    JobLease old = leases.get(command.getJob());
    boolean isHolder = old != null && old.getHolder().equals(command.getHolder());
    if (command.getAction() == JobCommand.Action.ACQUIRE ? old != null : !isHolder) {
      return Bytes.EMPTY;
    }
    JobLease.Builder next = JobLease.newBuilder();
    if (old != null && command.getAction() == JobCommand.Action.RELEASE) {
      next.mergeFrom(old).setEndMillis(old.getEarliestEndMillis());
    } else {
      next.setJob(command.getJob())
          .setHolder(command.getHolder())
          .setEndMillis(now + command.getAtMostMillis())
          .setEarliestEndMillis(now + command.getAtLeastMillis());
    }
    leases.put(command.getJob(), next.build());
    return GRANTED;
  }

  private static JobCommand parse(Bytes encoded) {
    JobCommand command;
    try {
      command = encoded.readWith(JobCommand.parser()::parseFrom);
    } catch (IOException e) {
      throw new CommandRefusedException("the command for a job lease is malformed");
    }
    if (command.getAction() == JobCommand.Action.UNRECOGNIZED) {
      throw new CommandRefusedException("the action for a job lease is unknown");
    }
    return command;
  }

  @Override
  public Snapshot capture() {
    List<JobLease> captured = List.copyOf(leases.values());
    return sink -> {
      sink.writeInt(captured.size());
      for (JobLease lease : captured) {
        lease.writeDelimitedTo(sink);
      }
    };
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    leases.clear();
    for (int left = snapshot.readInt(); left > 0; left--) {
      JobLease lease = JobLease.parseDelimitedFrom(snapshot);
      leases.put(lease.getJob(), lease);
    }
  }
}

package io.balsa.kv.server.observe;

import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.proto.admin.CertificateObservation;
import io.balsa.kv.proto.admin.Observations;
import io.balsa.kv.proto.admin.ProcessObservation;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/**
 * The latest observations of the member's process, certificates and settings, for the health report. Each source is sampled on
 * its own executor, so a hung file delays no report. Thread-safe.
 */
public final class Surroundings implements Supplier<Observations> {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final Observations atStart;
  private volatile ProcessObservation process = ProcessObservation.getDefaultInstance();
  private volatile List<CertificateObservation> certificates = List.of();

  /** @param atStart the facts that don't change while the member runs */
  public Surroundings(Observations atStart) {
    this.atStart = atStart;
  }

  /** Samples the sources, which may block, until the resources are closed. */
  public void start(
      RaftRuntime runtime,
      ResourceStack resources,
      Supplier<ProcessObservation> probe,
      Supplier<List<CertificateObservation>> ports) {
    repeat(runtime.lane("kv-process"), resources, () -> process = probe.get());
    repeat(runtime.lane("kv-certificates"), resources, () -> certificates = ports.get());
  }

  private static void repeat(RaftRuntime.Lane lane, ResourceStack resources, Runnable sample) {
    resources.add("the observations", lane::shutdown);
    lane.execute(sample);
    lane.repeat(INTERVAL, sample);
  }

  @Override
  public Observations get() {
    return atStart.toBuilder().mergeProcess(process).addAllCertificates(certificates).build();
  }
}

package io.balsa.kv.server.observe;

import io.balsa.kv.proto.admin.ProcessObservation;
import io.balsa.kv.server.config.DescriptorPlan;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the heap, the open files and the CPU limit of this process. Omits what the platform doesn't tell. Not thread-safe. */
public final class ProcessProbe implements Supplier<ProcessObservation> {
  private static final Logger log = LoggerFactory.getLogger(ProcessProbe.class);

  private final CpuThrottling cpu = new CpuThrottling(Path.of("/"));
  private final DescriptorPlan descriptors;

  public ProcessProbe(DescriptorPlan descriptors) {
    this.descriptors = descriptors;
  }

  @Override
  public ProcessObservation get() {
    ProcessObservation.Builder report = ProcessObservation.newBuilder();
    addHeap(report);
    addOpenFiles(report);
    try {
      cpu.sample(System.nanoTime(), report);
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      log.debug("can't read the CPU limit: {}", e.toString());
    }
    return report.build();
  }

  private void addOpenFiles(ProcessObservation.Builder report) {
    // Since Linux 6.2, this directory's size is the number of open files. Unlike a listing, reading
    // it needs no free descriptor.
    File directory = new File("/proc/self/fd");
    long count = directory.length();
    if (count == 0) {
      String[] names = directory.list();
      count = names == null ? 0 : names.length;
    }
    if (count > 0) {
      report.setOpenFiles(count).setOpenFilesMax(descriptors.limit());
    }
  }

  private static void addHeap(ProcessObservation.Builder report) {
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      // Select the old generation: Eden and the survivor spaces support no usage threshold.
      if (pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported()) {
        MemoryUsage collected = pool.getCollectionUsage();
        if (collected != null
            && collected.getMax() > 0
            && collected.getUsed() > report.getHeapLiveBytes()) {
          report.setHeapLiveBytes(collected.getUsed()).setHeapMaxBytes(collected.getMax());
        }
      }
    }
  }
}

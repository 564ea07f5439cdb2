package io.balsa.kv.daemon;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import io.balsa.kv.server.config.JvmHeap;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.Optional;

/**
 * The heap of HotSpot's serial collector. A full collection sizes the old generation by its share of free space, and the young
 * generation as half of the old one. This share is the only size that can be changed while the JVM runs. Free space in the old
 * generation occupies no memory until it is used.
 */
record SerialHeap(GarbageCollectorMXBean young, MemoryPoolMXBean old, HotSpotDiagnosticMXBean jvm)
    implements HeapSizer.Heap {

  private static final String FREE_PERCENT_MIN = "MinHeapFreeRatio";
  private static final String FREE_PERCENT_MAX = "MaxHeapFreeRatio";

  /**
   * Returns this JVM's heap if {@link HeapSizer} should manage it. Empty if its size is fixed, if its base exceeds {@link
   * HeapSizer#BASE_BYTES_MAX}, or if the operator has chosen another collector or set the share of free space.
   */
  static Optional<SerialHeap> ofJvm() {
    var young =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> collector.getName().equals("Copy"))
            .findAny();
    var old =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getName().equals("Tenured Gen"))
            .findAny();
    long initialBytes = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getInit();
    boolean isFixed = initialBytes >= JvmHeap.bytesMax();
    if (young.isEmpty()
        || old.isEmpty()
        || isFixed
        || JvmHeap.baseBytes() > HeapSizer.BASE_BYTES_MAX) {
      return Optional.empty();
    }
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    return Optional.of(new SerialHeap(young.get(), old.get(), jvm))
        .filter(heap -> heap.isDefault(FREE_PERCENT_MIN) && heap.isDefault(FREE_PERCENT_MAX));
  }

  private boolean isDefault(String option) {
    return jvm.getVMOption(option).getOrigin() == VMOption.Origin.DEFAULT;
  }

  @Override
  public long youngCollections() {
    return young.getCollectionCount();
  }

  @Override
  public long oldBytes() {
    return old.getUsage().getUsed();
  }

  @Override
  public void collect(boolean isBusy) {
    String percent = isBusy ? "90" : "25";
    jvm.setVMOption(FREE_PERCENT_MIN, "0"); // The minimum must never exceed the maximum.
    jvm.setVMOption(FREE_PERCENT_MAX, percent);
    jvm.setVMOption(FREE_PERCENT_MIN, percent);
    System.gc();
  }
}

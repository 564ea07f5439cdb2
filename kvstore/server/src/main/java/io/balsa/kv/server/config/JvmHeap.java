package io.balsa.kv.server.config;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.state.KvStateConfig;

/** The size of this JVM's heap. No other class asks the JVM for it. */
public final class JvmHeap {
  private JvmHeap() {}

  public static long bytesMax() {
    return Runtime.getRuntime().maxMemory();
  }

  /**
   * Returns the {@linkplain MemoryPlan#baseBytes part of the heap that sizes the caches and queues}. That is the whole heap,
   * unless {@code bin/balsa} has chosen a large heap and set a smaller part.
   */
  public static long baseBytes() {
    Long mib = Long.getLong("balsa.baseHeapMiB");
    return mib == null ? bytesMax() : Math.min(mib << 20, bytesMax());
  }

  /** Returns the state's settings for a tool that has its JVM to itself, and receives no requests. */
  public static KvStateConfig stateOfTool() {
    return KvStateConfig.of(new MemoryPlan(baseBytes(), 0), KvStateConfig.UNLIMITED_OPEN_FILES);
  }
}

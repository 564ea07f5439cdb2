package io.balsa.kv.server.config;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.state.KvStateConfig;

/** The size of this JVM's heap. No other class asks the JVM for it. */
public final class JvmHeap {
  private JvmHeap() {}

  public static long bytesMax() {
    return Runtime.getRuntime().maxMemory();
  }

  /** Returns the state's settings for a tool that has its JVM to itself, and receives no requests. */
  public static KvStateConfig stateOfTool() {
    return KvStateConfig.of(new MemoryPlan(bytesMax(), 0), -1);
  }
}

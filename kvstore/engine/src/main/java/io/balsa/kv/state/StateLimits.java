package io.balsa.kv.state;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.state.rows.VersionCache;

/**
 * The sizes of the state machine's batches and caches. Immutable.
 *
 * @param batchBytes the memory for the writes and events of the commands that are applied together
 * @param responseBytes the memory for the responses of a batch, unless {@link ApplyHooks} provide it
 * @param versionSlots the number of keys in the version cache, a power of two
 * @param stateHashes the number of latest entries whose state hashes other members can ask for
 */
public record StateLimits(
    long batchBytes, long responseBytes, int versionSlots, long valueCacheBytes, int stateHashes) {
  /** The number of state hashes that are kept: enough for about a second of the heaviest load. */
  private static final int STATE_HASHES = 1 << 16;

  /**
   * The maximum size of one write to the store. The objects of a larger step would survive garbage collections of the young
   * generation.
   */
  private static final long STEP_BYTES_MAX = 2 << 20;

  static StateLimits of(MemoryPlan memory) {
    return new StateLimits(
        memory.bytes(Part.APPLY_BATCH),
        memory.bytes(Part.RESPONSES),
        VersionCache.slotsFor(memory.bytes(Part.VERSION_CACHE)),
        memory.valueCacheBytes(),
        STATE_HASHES);
  }

  /** The memory for the writes of one step. The events of a batch get the rest. */
  long stepBytes() {
    return Math.min(STEP_BYTES_MAX, batchBytes / 2);
  }

  long eventBytes() {
    return batchBytes - stepBytes();
  }

  VersionCache newVersionCache() {
    return new VersionCache(versionSlots, valueCacheBytes);
  }
}

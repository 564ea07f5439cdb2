package io.balsa.raft.transport.netty;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.wire.FrameDecompressor;
import io.netty.buffer.PooledByteBufAllocator;
import org.slf4j.LoggerFactory;

/**
 * When a host compresses the entries and snapshots that it sends. Both hosts need {@code com.github.luben:zstd-jni}, and neither may
 * have chosen {@link #NEVER}; otherwise their connections work without compression. Frames above 2 MiB are never compressed.
 */
public enum Compression {
  /** Compresses where it pays: not on loopback or Unix sockets, and only while it takes a limited share of a thread's time. */
  AUTO,
  /** Compresses on all links, even if that limits the throughput. A transport that can't load the library refuses this setting. */
  ALWAYS,
  /** Neither sends nor accepts compressed data. The size of compressed data reveals something about its content, even with TLS. */
  NEVER;

  /** Returns this setting if the optional zstd library loads, and otherwise {@link #NEVER}. Fails for {@link #ALWAYS} without it. */
  Compression asAvailable() {
    try {
      if (this != NEVER) {
        new FrameDecompressor(PooledByteBufAllocator.DEFAULT, 0).close();
      }
      return this;
    } catch (LinkageError e) {
      String problem =
          "compression between members needs com.github.luben:zstd-jni 1.6.0-1 or newer";
      if (this == ALWAYS) {
        throw new InvalidConfigException(problem + " (" + e + ")");
      }
      if (!(e instanceof NoClassDefFoundError)) {
        LoggerFactory.getLogger(Compression.class)
            .warn("{}; continuing without it ({})", problem, e.toString());
      }
      return NEVER;
    }
  }
}

package io.balsa.raft.transport.netty;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.wire.FrameDecompressor;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import org.slf4j.LoggerFactory;

/**
 * When a host compresses the entries and snapshots that it sends. Both hosts need {@code com.github.luben:zstd-jni}, and neither may
 * have chosen {@link #NEVER}; otherwise their connections work without compression. Frames above 2 MiB are never compressed,
 * nor are those above 64 KiB in a JVM with less than 24 MiB of direct memory.
 *
 * <p>The sizes of compressed packets let the author of one command test guesses about others, also inside a VPN.
 */
public enum Compression {
  /**
   * Compresses where it pays: not on loopback or Unix sockets, and only while it takes a limited share of a thread's time. Neither
   * sends nor accepts compressed data with TLS, because its size would reveal something about its content.
   */
  AUTO,
  /**
   * Compresses on all links, even if that limits the throughput; with TLS, only if both hosts have chosen it. A transport
   * that can't load the library refuses this setting.
   */
  ALWAYS,
  /** Neither sends nor accepts compressed data. */
  NEVER;

  /** Whether a connection may carry compressed frames, in either direction. */
  boolean isAllowedOn(Channel connection) {
    return this == ALWAYS || (this == AUTO && connection.pipeline().get(SslHandler.class) == null);
  }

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

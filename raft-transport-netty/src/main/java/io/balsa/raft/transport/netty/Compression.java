package io.balsa.raft.transport.netty;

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
  NEVER
}

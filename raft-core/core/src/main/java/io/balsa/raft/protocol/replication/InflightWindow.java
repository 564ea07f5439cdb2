package io.balsa.raft.protocol.replication;

/**
 * The limits for the appends in flight to one follower. The leader stops sending when either limit is reached. The
 * total size may exceed {@code bytesMax} by up to one append.
 */
public record InflightWindow(int appendsMax, long bytesMax) {}

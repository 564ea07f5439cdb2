package io.balsa.raft.server.divergence;

/**
 * No replica of a group has the state that its clients have seen, so it serves nothing.
 *
 * @param text for people
 * @param replicasDiffer whether an administrator must name the replica whose state the group should accept
 */
public record Loss(String text, boolean replicasDiffer) {}

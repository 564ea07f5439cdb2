package io.balsa.raft.server;

public final class ReplicatedLocks { static final String GROUP = "balsa.locks"; static ReplicatedLocks of(RaftGroup group) { return new ReplicatedLocks(); } } // STUB
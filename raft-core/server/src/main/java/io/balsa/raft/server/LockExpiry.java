package io.balsa.raft.server;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.RaftNode;
import io.balsa.raft.session.SessionResult;

final class LockExpiry { static void start(RaftNode<SessionResult<Bytes>> node, LockMachine locks) {} } // STUB
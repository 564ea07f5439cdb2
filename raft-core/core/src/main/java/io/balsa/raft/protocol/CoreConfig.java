package io.balsa.raft.protocol;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;

/**
 * The identity of a replica and the settings of its host.
 *
 * @param witness whether this replica stores no commands and has no state machine
 * @param version the version of the state machine
 */
public record CoreConfig(
    NodeId self, GroupId group, RaftConfig settings, boolean witness, int version) {}

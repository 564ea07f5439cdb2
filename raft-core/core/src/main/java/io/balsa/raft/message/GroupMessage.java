package io.balsa.raft.message;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;

/**
 * A message, the group that it belongs to, and the identity of its sender. A host ignores the messages of other clusters,
 * whichever transport delivers them.
 */
public record GroupMessage(GroupId group, Message message, HostIdentity sender) {}

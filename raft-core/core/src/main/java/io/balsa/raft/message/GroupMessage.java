package io.balsa.raft.message;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.MayGrow;

/**
 * A message, the group that it belongs to, and the identity of its sender. A host ignores the messages of other clusters,
 * whichever transport delivers them. A transport treats the message as opaque, and can encode it with {@code Messages} of
 * {@code balsa-transport-netty}.
 */
@MayGrow
public record GroupMessage(GroupId group, @Internal Message message, HostIdentity sender) {}

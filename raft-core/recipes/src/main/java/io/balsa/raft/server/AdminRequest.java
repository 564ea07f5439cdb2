package io.balsa.raft.server;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;

/**
 * One step on one host. A request may arrive late or twice, so it states the conditions under which it is valid.
 *
 * @param host the id that the receiver must have; empty for any
 * @param membershipMax the receiver refuses to delete or recover a replica that has a newer membership
 */
record AdminRequest(Kind kind, String host, GroupId group, EntryId membershipMax, Bytes body) {
  /** Requests the status of all groups. */
  static final GroupId ALL = GroupId.HOST;

  enum Kind {
    STATUS,
    CHANGE_MEMBERSHIP,
    TRANSFER_LEADERSHIP,
    LEAVE,
    CREATE,
    JOIN,
    DELETE_REPLICA,
    DELETE_GROUP,
    RECOVER
  }
}

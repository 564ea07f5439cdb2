package io.balsa.kv.lock;

import com.google.protobuf.ByteString;

/**
 * A client's place in a {@link LockQueue}, which is valid while the ticket's key exists. A key that was deleted and
 * created again is a new ticket at the end of the queue. Immutable.
 */
record LockTicket(ByteString key, long createRevision) {}

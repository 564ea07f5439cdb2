package io.balsa.raft.transport.netty;

import io.balsa.raft.model.MayGrow;

/**
 * Counters for one peer since it was added.
 *
 * @param bytesSent the bytes of the sent messages with their frame headers. Counted before compression, because the compressed
 *     size would let a reader of metrics test guesses about other commands
 * @param messagesDropped messages that weren't sent, because there was no connection, the queue was full, the message
 *     was too large or the write failed
 * @param connectionsOpened outbound connections that the peer accepted
 */
@MayGrow
public record PeerStats(
    long bytesSent, long bytesReceived, long messagesDropped, long connectionsOpened) {}

/**
 * A log that consists of segment files, and is shared by all groups of a host.
 *
 * <p>Depends on {@code file.disk}, {@code failpoint}, {@code spi} and {@code model}. One thread writes and any thread
 * reads, as {@code LogStore} specifies. A background thread preallocates segments. Never interrupt these threads: an
 * interrupt closes the file channel.
 */
@NullMarked
package io.balsa.raft.file.log;

import org.jspecify.annotations.NullMarked;

/**
 * A log store and a snapshot store that use plain files and have no native dependencies.
 *
 * <p>Depends on {@code file.disk}, {@code failpoint}, {@code spi} and {@code model}. Calls block. One thread writes the log
 * and any thread reads it, as {@code LogStore} specifies. A background thread preallocates segments. Never interrupt a
 * thread during a call: an interrupt closes the file channel, and the store then reports a failed disk.
 */
@NullMarked
package io.balsa.raft.file;

import org.jspecify.annotations.NullMarked;

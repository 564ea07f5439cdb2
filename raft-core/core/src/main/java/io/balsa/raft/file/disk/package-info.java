/**
 * The file system as an interface, so that tests can simulate power failures and I/O errors at every call.
 *
 * <p>Depends on {@code model}. Calls block. Never interrupt a thread during a call, because an interrupt closes the
 * file channel.
 */
@NullMarked
package io.balsa.raft.file.disk;

import org.jspecify.annotations.NullMarked;

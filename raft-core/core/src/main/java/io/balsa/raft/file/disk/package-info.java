/**
 * The file system as an interface, so that tests can simulate power failures and I/O errors at every call. The library's
 * stores use it, and so can state machines that keep their own files.
 *
 * <p>Calls block. Never interrupt a thread during a call, because an interrupt closes the
 * file channel.
 */
@NullMarked
package io.balsa.raft.file.disk;

import org.jspecify.annotations.NullMarked;

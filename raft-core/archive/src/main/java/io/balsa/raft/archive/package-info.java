/**
 * Continuous backup of a group, and its restore to any moment. An {@link io.balsa.raft.archive.Archiver} writes an
 * {@link io.balsa.raft.archive.Archive}, and a {@link io.balsa.raft.archive.TimelineReader} restores it. The package
 * uses only what the core exports to it.
 */
@NullMarked
package io.balsa.raft.archive;

import org.jspecify.annotations.NullMarked;

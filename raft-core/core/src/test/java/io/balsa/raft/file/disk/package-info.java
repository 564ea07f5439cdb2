/** Tests with the real file system. */
@NullMarked
package io.balsa.raft.file.disk;

import org.jspecify.annotations.NullMarked;

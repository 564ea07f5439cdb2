/** Tests of the file-based stores. */
@NullMarked
package io.balsa.raft.file;

import org.jspecify.annotations.NullMarked;

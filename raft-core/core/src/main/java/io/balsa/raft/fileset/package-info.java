/** The stream format of a snapshot that consists of files. Depends only on the model, and opens no file itself. */
@NullMarked
package io.balsa.raft.fileset;

import org.jspecify.annotations.NullMarked;

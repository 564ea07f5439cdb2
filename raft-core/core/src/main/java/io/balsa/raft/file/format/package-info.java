/** Internal: the small files and streams that all stores share. Depends on {@code file.disk} and {@code model}. */
@NullMarked
package io.balsa.raft.file.format;

import org.jspecify.annotations.NullMarked;

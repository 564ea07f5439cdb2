/** Saves snapshot files, and defines the sources of a restore. The package {@code etcd} has the file format. No class is thread-safe. */
@NullMarked
package io.balsa.kv.snapshot;

import org.jspecify.annotations.NullMarked;

/**
 * The file format of a saved snapshot: writing, reading, and locating damage.
 *
 * <p>Depends on {@code state.store} for the files of a checkpoint. No class is thread-safe.
 */
@NullMarked
package io.balsa.kv.snapshot;

import org.jspecify.annotations.NullMarked;

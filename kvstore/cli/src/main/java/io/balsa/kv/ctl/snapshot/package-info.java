/** The commands that save, inspect and restore snapshots. */
@NullMarked
package io.balsa.kv.ctl.snapshot;

import org.jspecify.annotations.NullMarked;

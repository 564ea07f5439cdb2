/** The commands of {@code balsactl} for leases, and for the locks and elections that depend on them. */
@NullMarked
package io.balsa.kv.ctl.lease;

import org.jspecify.annotations.NullMarked;

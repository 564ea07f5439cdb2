/** The commands of {@code balsactl} for the members of a running cluster and their state. */
@NullMarked
package io.balsa.kv.ctl.cluster;

import org.jspecify.annotations.NullMarked;

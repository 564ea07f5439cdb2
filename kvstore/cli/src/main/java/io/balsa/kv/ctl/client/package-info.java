/** The connection of {@code balsactl} to a running cluster, and the options for it, which are etcdctl's. */
@NullMarked
package io.balsa.kv.ctl.client;

import org.jspecify.annotations.NullMarked;

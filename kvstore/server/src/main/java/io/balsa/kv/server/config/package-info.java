/** etcd's flags and {@code ETCD_*} variables, and the validated configuration. All types are immutable. */
@NullMarked
package io.balsa.kv.server.config;

import org.jspecify.annotations.NullMarked;

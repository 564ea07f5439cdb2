/** The commands of {@code balsactl} for users, roles and authentication. */
@NullMarked
package io.balsa.kv.ctl.access;

import org.jspecify.annotations.NullMarked;

/** The commands of {@code balsactl} for keys and their history. */
@NullMarked
package io.balsa.kv.ctl.keys;

import org.jspecify.annotations.NullMarked;

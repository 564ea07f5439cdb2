/** The commands of {@code balsactl} that describe the program itself. */
@NullMarked
package io.balsa.kv.ctl.help;

import org.jspecify.annotations.NullMarked;

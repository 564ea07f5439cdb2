/** {@code balsactl backup}, and the options of all commands that read an archive. */
@NullMarked
package io.balsa.kv.ctl.backup;

import org.jspecify.annotations.NullMarked;

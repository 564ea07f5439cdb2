/** {@code balsactl audit}, which replays the archive and lists the effects of its entries. */
@NullMarked
package io.balsa.kv.ctl.audit;

import org.jspecify.annotations.NullMarked;

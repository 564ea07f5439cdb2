/** The output formats of {@code balsactl}, which are etcdctl's, and the text of keys and values. */
@NullMarked
package io.balsa.kv.ctl.output;

import org.jspecify.annotations.NullMarked;

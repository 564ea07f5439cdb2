/** {@code balsactl undo}: writes earlier values back to a running cluster. */
@NullMarked
package io.balsa.kv.ctl.undo;

import org.jspecify.annotations.NullMarked;

@NullMarked
package io.balsa.kv.ctl.undo;

import org.jspecify.annotations.NullMarked;

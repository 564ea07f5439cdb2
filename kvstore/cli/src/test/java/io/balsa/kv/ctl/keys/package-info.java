@NullMarked
package io.balsa.kv.ctl.keys;

import org.jspecify.annotations.NullMarked;

@NullMarked
package io.balsa.kv.ctl.output;

import org.jspecify.annotations.NullMarked;

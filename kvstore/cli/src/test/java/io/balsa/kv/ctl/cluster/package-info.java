@NullMarked
package io.balsa.kv.ctl.cluster;

import org.jspecify.annotations.NullMarked;

@NullMarked
package io.balsa.kv.ctl.client;

import org.jspecify.annotations.NullMarked;

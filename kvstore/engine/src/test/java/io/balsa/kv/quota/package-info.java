@NullMarked
package io.balsa.kv.quota;

import org.jspecify.annotations.NullMarked;

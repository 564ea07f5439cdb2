/** The program {@code balsa}: everything that a member needs only in a process of its own. */
@NullMarked
package io.balsa.kv.daemon;

import org.jspecify.annotations.NullMarked;

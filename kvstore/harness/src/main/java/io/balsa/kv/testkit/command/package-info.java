/** The error handling and the output that the commands in {@code examples} share. */
@NullMarked
package io.balsa.kv.testkit.command;

import org.jspecify.annotations.NullMarked;

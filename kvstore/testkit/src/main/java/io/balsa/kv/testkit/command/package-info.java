/** The error handling and the output that the commands of {@code examples/bin} share. */
@NullMarked
package io.balsa.kv.testkit.command;

import org.jspecify.annotations.NullMarked;

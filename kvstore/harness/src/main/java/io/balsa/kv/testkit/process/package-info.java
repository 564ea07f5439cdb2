/** Processes, ports and directories on this machine. Types aren't thread-safe unless documented. */
@NullMarked
package io.balsa.kv.testkit.process;

import org.jspecify.annotations.NullMarked;

/**
 * The server process {@code balsa}: start and stop of a member, bootstrap, restore and self-repair.
 *
 * <p>Depends on every other package except {@code ctl}. {@link io.balsa.kv.server.BalsaMain} is the program;
 * {@link io.balsa.kv.server.KvServer} runs a member in any JVM.
 */
@NullMarked
package io.balsa.kv.server;

import org.jspecify.annotations.NullMarked;

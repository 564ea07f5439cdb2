/**
 * Start and stop of a member, bootstrap, restore and self-repair. {@link io.balsa.kv.server.KvServer} runs a member in
 * any JVM.
 */
@NullMarked
package io.balsa.kv.server;

import org.jspecify.annotations.NullMarked;

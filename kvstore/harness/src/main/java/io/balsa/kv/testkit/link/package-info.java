/**
 * The network between members: a fault-injecting TCP proxy on every directed link. Any thread may change links while
 * the proxies copy bytes on their own threads.
 */
@NullMarked
package io.balsa.kv.testkit.link;

import org.jspecify.annotations.NullMarked;

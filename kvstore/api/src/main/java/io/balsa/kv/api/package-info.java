/** The parts of etcd's API that clients and members share, besides its messages. All types are immutable. */
@NullMarked
package io.balsa.kv.api;

import org.jspecify.annotations.NullMarked;

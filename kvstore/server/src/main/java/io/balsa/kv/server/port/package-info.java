/** The listening sockets for clients, their TLS and limits, and their HTTP endpoints. */
@NullMarked
package io.balsa.kv.server.port;

import org.jspecify.annotations.NullMarked;

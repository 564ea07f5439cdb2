/** The listening sockets for clients, their TLS and limits, and the ports that serve only HTTP/1.1. */
@NullMarked
package io.balsa.kv.server.port;

import org.jspecify.annotations.NullMarked;

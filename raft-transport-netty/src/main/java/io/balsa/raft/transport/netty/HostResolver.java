package io.balsa.raft.transport.netty;

import java.net.InetAddress;
import java.net.UnknownHostException;

/** Resolves the host names of peers. Must be thread-safe. May block. */
@FunctionalInterface
interface HostResolver {

  /** Returns the current address of a host. Called before each connection attempt; the transport retries failures. */
  InetAddress resolve(String host) throws UnknownHostException;
}

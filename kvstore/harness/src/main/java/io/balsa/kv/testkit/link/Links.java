package io.balsa.kv.testkit.link;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** All links of a cluster. Each ordered pair of members has its own conditions and proxies. Thread-safe. */
public final class Links implements AutoCloseable {

  /** An ordered pair of members. */
  public record Direction(String from, String to) {}

  private final Map<Direction, DirectedLink> wires = new LinkedHashMap<>();
  private final Map<Direction, List<LinkProxy>> proxies = new LinkedHashMap<>();

  /** Opens a proxy at {@code listen}, an unused address, through which {@code from} reaches a port of {@code to}. */
  public synchronized void open(
      String from, String to, InetSocketAddress listen, InetSocketAddress target) {
    try {
      LinkProxy proxy = new LinkProxy(listen, target, wire(from, to), wire(to, from));
      proxies.computeIfAbsent(new Direction(from, to), direction -> new ArrayList<>()).add(proxy);
    } catch (IOException e) {
      throw new UncheckedIOException("can't listen on " + listen + " for links to " + to, e);
    }
  }

  public void set(String from, String to, LinkConditions conditions) {
    wire(from, to).set(conditions);
  }

  public void setBoth(String one, String other, LinkConditions conditions) {
    set(one, other, conditions);
    set(other, one, conditions);
  }

  /** Cuts all links between the two groups. */
  public void separate(Collection<String> side, Collection<String> otherSide) {
    for (String one : side) {
      for (String other : otherSide) {
        setBoth(one, other, LinkConditions.CUT);
      }
    }
  }

  /** Makes the open connections from and to these members discard all bytes from now on. New connections work. */
  public synchronized void stall(Collection<String> members) {
    proxies.forEach((direction, linkProxies) -> {
      if (members.contains(direction.from()) || members.contains(direction.to())) {
        linkProxies.forEach(LinkProxy::stallAll);
      }
    });
  }

  /** Restores all links. Bytes that were delayed by a link are now delivered. */
  public synchronized void heal() {
    wires.values().forEach(wire -> wire.set(LinkConditions.NORMAL));
  }

  /** Resets all connections on impaired links, then restores all links. Bytes that were delayed by a link are lost. */
  public synchronized void healWithResets() {
    proxies.forEach((direction, linkProxies) -> {
      if (!wire(direction.from(), direction.to()).isNormal()
          || !wire(direction.to(), direction.from()).isNormal()) {
        linkProxies.forEach(LinkProxy::resetAll);
      }
    });
    heal();
  }

  @Override
  public synchronized void close() {
    heal();
    proxies.values().forEach(linkProxies -> linkProxies.forEach(Links::close));
    proxies.clear();
  }

  private static void close(LinkProxy proxy) {
    try {
      proxy.close();
    } catch (IOException e) {
      throw new UncheckedIOException("can't close the proxy of a link", e);
    }
  }

  private synchronized DirectedLink wire(String from, String to) {
    return wires.computeIfAbsent(new Direction(from, to), key -> new DirectedLink());
  }
}

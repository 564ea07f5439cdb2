package io.balsa.kv.http;

import io.netty.util.NetUtil;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The names under which a browser may reach a member without TLS. Any other name may belong to a foreign site, which has pointed
 * it at the member's address so that its pages count as the member's own (DNS rebinding). Immutable.
 */
public final class HostNames {
  /** Sent only by browsers, and only to https URLs and to the loopback host. A page can neither set nor remove it. */
  static final String FETCH_SITE = "sec-fetch-site";

  /** Names below these can't be registered in the public DNS. */
  private static final List<String> PRIVATE_DOMAINS =
      List.of(".localhost", ".local", ".internal", ".home.arpa", ".svc");

  private final Set<String> configured;

  /** The headers of a request, by their names in lower case. */
  @FunctionalInterface
  public interface Headers {
    @Nullable String get(String name);

    private boolean contains(String name) {
      return get(name) != null;
    }

    private String text(String name) {
      return Objects.requireNonNullElse(get(name), "");
    }
  }

  /** @param configured the names that the member's settings mention */
  public HostNames(Collection<String> configured) {
    this.configured =
        configured.stream()
            .map(name -> name.toLowerCase(Locale.ROOT))
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Whether a browser has sent the request to a name that a foreign site may control. */
  public boolean isForeign(Headers headers) {
    return isFromBrowser(headers) && !isVerified(headers) && !contains(hostOf(headers));
  }

  /**
   * Every POST and WebSocket of a page has an origin. A GET to its own http origin has only headers that programs may send too. Of
   * these, a page can change the languages and the user agent, but can't remove the languages or the encodings. Node.js sends
   * both, but with a fetch mode, which a page can't add.
   */
  private static boolean isFromBrowser(Headers headers) {
    return headers.contains("origin")
        || headers.contains(FETCH_SITE)
        || (headers.contains("accept-language")
            && headers.contains("accept-encoding")
            && !headers.contains("sec-fetch-mode"));
  }

  /** Whether the browser has checked the name against the certificate of a proxy that ends TLS. */
  private static boolean isVerified(Headers headers) {
    return headers.contains(FETCH_SITE) && !headers.text("origin").startsWith("http://");
  }

  private boolean contains(String host) {
    String name = host.toLowerCase(Locale.ROOT);
    return configured.contains(name)
        || name.indexOf('.') < 0 // Also most IPv6 addresses.
        || NetUtil.isValidIpV4Address(name)
        || PRIVATE_DOMAINS.stream().anyMatch(name::endsWith);
  }

  static String hostOf(Headers headers) {
    return withoutPort(headers.text("host"));
  }

  /** Returns the host of an origin such as {@code http://host:2379}. */
  public static String ofOrigin(String origin) {
    return withoutPort(origin.replaceFirst("^[^/]*//", ""));
  }

  /** As in Go, removes the brackets of an IPv6 address only if a port follows. */
  private static String withoutPort(String host) {
    if (host.startsWith("[") && host.contains("]:")) {
      return host.substring(1, host.indexOf(']'));
    }
    int colon = host.indexOf(':');
    return colon >= 0 && colon == host.lastIndexOf(':') ? host.substring(0, colon) : host;
  }
}

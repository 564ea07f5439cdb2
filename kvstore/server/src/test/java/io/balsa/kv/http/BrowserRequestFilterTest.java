package io.balsa.kv.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.rpc.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BrowserRequestFilterTest {
  private static final Set<String> ANY = Set.of("*");
  private static final Set<String> NONE = Set.of();
  private static final HostNames NAMES = new HostNames(List.of("Store.example.com"));

  /** The headers, separated by semicolons, are those that the clients really send. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          curl behind a balancer | 200 | POST | Host: lb.example.com
          PowerShell             | 200 | POST | Host: lb.example.com; User-Agent: Mozilla/5.0; Accept-Encoding: gzip
          Prometheus             | 200 | GET  | Host: lb.example.com; Accept-Encoding: gzip
          Node.js                | 200 | POST | Host: lb.example.com; Accept-Language: *; Accept-Encoding: gzip; Sec-Fetch-Mode: cors
          console by address     | 200 | POST | Host: 10.0.0.1:2379; Origin: http://10.0.0.1:2379
          console by IPv6        | 200 | POST | Host: [::1]:2379; Origin: http://[::1]:2379
          console by service     | 200 | POST | Host: b.ns.svc.cluster.local; Origin: http://b.ns.svc.cluster.local
          console by own name    | 200 | POST | Host: store.example.com:2379; Origin: http://store.example.com:2379
          console behind TLS     | 200 | POST | Host: lb.example.com; Origin: https://lb.example.com; Sec-Fetch-Site: same-origin
          proxy changes the host | 200 | POST | Host: 10.0.0.1; Origin: https://lb.example.com; Sec-Fetch-Site: same-origin
          foreign page           | 403 | POST | Host: 10.0.0.1; Origin: http://site.example
          foreign page via proxy | 403 | POST | Host: lb.example.com; Origin: https://site.example; Sec-Fetch-Site: cross-site
          page on another port   | 403 | POST | Host: localhost:2379; Origin: http://localhost:8080; Sec-Fetch-Site: same-site
          sandboxed page         | 403 | POST | Host: 10.0.0.1; Origin: null
          foreign WebSocket      | 403 | GET  | Host: 10.0.0.1; Origin: http://site.example; Connection: Upgrade; Upgrade: websocket
          rebound POST           | 421 | POST | Host: site.example:2379; Origin: http://site.example:2379
          rebound GET            | 421 | GET  | Host: site.example:2379; Accept-Language: en; Accept-Encoding: gzip
          rebound look-alike     | 421 | POST | Host: 127.0.0.1.site.example; Origin: http://127.0.0.1.site.example
          """)
  void onlyForeignPagesAreRefusedByDefault(
      String client, int status, String method, String headers) {
    String request = method + " / HTTP/1.1\r\n" + headers.replace("; ", "\r\n") + "\r\n\r\n";
    assertThat(say(NONE, NONE, request))
        .as(client)
        .startsWith("HTTP/1.1 " + status)
        .doesNotContain("access-control");
  }

  @Test
  void admittedSiteMayUseAnyName() {
    String post = "POST / HTTP/1.1\r\nHost: lb.example.com\r\nOrigin: http://page.example\r\n\r\n";
    assertThat(say(Set.of("http://page.example"), NONE, post)).endsWith("served");
  }

  @Test
  void asteriskAllowsAllOriginsAndHosts() {
    String answer = say(ANY, ANY, "GET / HTTP/1.1\r\nHost: a\r\nOrigin: http://page\r\n\r\n");
    assertThat(answer)
        .startsWith("HTTP/1.1 200 OK")
        .contains("access-control-allow-origin: *\r\n")
        .endsWith("served");
  }

  @Test
  void onlyAllowedOriginsGetCorsHeaders() {
    Set<String> origins = Set.of("http://page");
    assertThat(say(origins, ANY, "GET / HTTP/1.1\r\nOrigin: http://page\r\n\r\n"))
        .contains("access-control-allow-origin: http://page\r\n");
    assertThat(say(origins, ANY, "GET / HTTP/1.1\r\nOrigin: http://other\r\n\r\n"))
        .doesNotContain("access-control")
        .endsWith("served");
    assertThat(say(origins, ANY, "GET / HTTP/1.1\r\n\r\n"))
        .doesNotContain("access-control")
        .endsWith("served");
  }

  @Test
  void onlyAllowedOriginsMayPost() {
    String post = "POST /v3/kv/put HTTP/1.1\r\nHost: m:2379\r\nContent-Length: 0\r\n";
    Set<String> origins = Set.of("http://page");
    for (String origin : new String[] {"http://page", "http://m:2379", "https://m:2379"}) {
      assertThat(say(origins, ANY, post + "Origin: " + origin + "\r\n\r\n")).endsWith("served");
    }
    assertThat(say(origins, ANY, post + "\r\n")).endsWith("served");
    assertThat(say(origins, ANY, post + "Origin: http://other\r\n\r\n"))
        .startsWith("HTTP/1.1 403 ")
        .doesNotContain("served");
  }

  @Test
  void preflightRequestIsAnsweredByFilter() {
    assertThat(say(ANY, ANY, "OPTIONS /v3/kv/put HTTP/1.1\r\nOrigin: http://page\r\n\r\n"))
        .startsWith("HTTP/1.1 200 OK")
        .contains("access-control-allow-headers: accept, content-type, authorization\r\n")
        .doesNotContain("served");
  }

  @Test
  void streamHasCorsHeaders() {
    EmbeddedChannel channel = new EmbeddedChannel();
    HttpConnection.addTo(
        channel.pipeline(),
        new BrowserRequestFilter(
            ANY,
            ANY,
            NAMES,
            exchange -> exchange.beginStream(HttpResponseStatus.OK, HttpReply.JSON)),
        0,
        MemoryBudget.UNLIMITED);
    assertThat(say(channel, "GET / HTTP/1.1\r\n\r\n")).contains("access-control-allow-origin: *");
  }

  @Test
  void unknownHostIsRejected() {
    Set<String> hosts = Set.of("member", "::1");
    for (String host : new String[] {"member", "member:2379", "[::1]:2379"}) {
      assertThat(say(ANY, hosts, "GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n"))
          .endsWith("served");
    }
    for (String host : new String[] {"attacker", "attacker:2379", "member.attacker", ""}) {
      assertThat(say(ANY, hosts, "GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n"))
          .startsWith("HTTP/1.1 421 ");
    }
    assertThat(say(ANY, Set.of(), "GET / HTTP/1.1\r\nHost: attacker\r\n\r\n")).endsWith("served");
  }

  private static String say(Set<String> origins, Set<String> hosts, String request) {
    EmbeddedChannel channel = new EmbeddedChannel();
    HttpHandler served =
        exchange -> exchange.respond(HttpReply.text(HttpResponseStatus.OK, "served"));
    HttpConnection.addTo(
        channel.pipeline(),
        new BrowserRequestFilter(origins, hosts, NAMES, served),
        0,
        MemoryBudget.UNLIMITED);
    return say(channel, request);
  }

  private static String say(EmbeddedChannel channel, String request) {
    channel.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
    StringBuilder heard = new StringBuilder();
    for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
      heard.append(out.toString(StandardCharsets.UTF_8));
      out.release();
    }
    return heard.toString();
  }
}

package io.balsa.kv.server;

import static io.balsa.kv.server.ConsoleSite.decoded;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.test.Prerequisite;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The web console of a cluster with authentication, and the calls behind it. A real browser uses the console; without
 * Chromium, these tests are skipped.
 */
@Timeout(120)
@Tag("slow")
final class ConsoleTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String SHOWS_LINKS =
      "document.querySelectorAll('.links .badge.ok').length === 6";

  @TempDir private static Path dir;
  private static Cluster cluster;
  private static ConsoleSite site;
  private static @Nullable Browser browser;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestClusters.start(dir.resolve("cluster"), 3);
    site = new ConsoleSite(HttpClient.newBuilder(), cluster.member(0).clientUrl());
    site.post("kv/put", "{'key':'%s','value':'%s'}", "/config/first", "still current");
    site.post(
        "kv/put", "{'key':'%s','value':'%s'}", "/config/limit", "{\"max\": 1, \"unit\": \"s\"}");
    site.post("kv/compaction", "{'revision':3}");
    site.post(
        "kv/put", "{'key':'%s','value':'%s'}", "/config/limit", "{\"max\": 2, \"unit\": \"s\"}");
    site.post("kv/put", "{'key':'%s'}", "/config/old");
    site.post("kv/deleterange", "{'key':'%s'}", "/config/old");
    site.post("kv/put", "{'key':'%s'}", "/config/old");
    site.post("kv/put", "{'key':'%s'}", "/data/a/1");
    site.post("kv/put", "{'key':'%s'}", "/data/a/2");
    site.post("kv/put", "{'key':'%s'}", "/data/b");
    site.addUser("alice", "READ", "/config/", "/config0");
    site.enableAuthentication();
    Optional<Path> chromium = Browser.find();
    if (chromium.isPresent()) {
      browser = new Browser(chromium.get(), dir.resolve("browser"), List.of());
    }
  }

  @AfterAll
  static void stop() throws Exception {
    if (browser != null) {
      browser.close();
    }
    cluster.close();
  }

  private static HttpResponse<byte[]> get(String path, String... headers) throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(cluster.member(0).clientUrl() + path))
            .headers(headers)
            .build(),
        HttpResponse.BodyHandlers.ofByteArray());
  }

  @Test
  void filesAreServedWithStrictPolicyAndCached() throws Exception {
    HttpResponse<byte[]> page = get("/console/", "Accept-Encoding", "gzip");
    assertThat(page.headers().firstValue("content-security-policy").orElseThrow())
        .contains("default-src 'none'", "script-src 'self';", "frame-ancestors 'none'");
    byte[] text = new GZIPInputStream(new ByteArrayInputStream(page.body())).readAllBytes();
    assertThat(new String(text, StandardCharsets.UTF_8)).startsWith("<!doctype html>");
    String tag = page.headers().firstValue("etag").orElseThrow();
    HttpResponse<byte[]> again = get("/console/", "If-None-Match", tag);
    assertThat(again.statusCode()).isEqualTo(304);
    assertThat(again.body()).isEmpty();
    assertThat(get("/console/lit/lit-html.js", "Accept", "*/*").statusCode()).isEqualTo(200);
    assertThat(
            get("/console/../ConsoleFile.class", "Accept", "*/*").headers().firstValue("Location"))
        .hasValue("/ConsoleFile.class");
    assertThat(get("/ConsoleFile.class", "Accept", "*/*").statusCode()).isEqualTo(404);
    for (String path :
        new String[] {"none.js", "%2e%2e/ConsoleFile.class", "lit/", "lit/%2e%2e/x.js"}) {
      assertThat(get("/console/" + path, "Accept", "*/*").statusCode()).as(path).isEqualTo(404);
    }
  }

  @Test
  void onlyBrowsersAreRedirectedFromRoot() throws Exception {
    HttpResponse<byte[]> redirect = get("/", "Accept", "text/html,*/*");
    assertThat(redirect.statusCode()).isEqualTo(302);
    assertThat(redirect.headers().firstValue("location")).contains("/console/");
    assertThat(get("/", "Accept", "*/*").statusCode()).isEqualTo(404);
  }

  @Test
  void operatorCanMoveConsoleToMetricsUrl() throws Exception {
    String url = "http://127.0.0.1:" + FreePorts.take();
    cluster.member(2).stop();
    cluster.member(2).start("--listen-metrics-urls=" + url, "--balsa-console=metrics");
    assertThat(status(cluster.member(2).clientUrl() + "/console/")).isEqualTo(404);
    assertThat(status(url + "/console/")).isEqualTo(200);
    assertThat(status(url + "/v3/balsa/status")).isEqualTo(501); // only POST is supported
  }

  private static int status(String url) throws Exception {
    HttpRequest request = HttpRequest.newBuilder(URI.create(url)).build();
    return HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  @Test
  void keysAreListedAsFoldersAndPages() throws Exception {
    assertThat(keys("{}")).containsExactly("/config/", "/data/");
    assertThat(keys("{'prefix':'%s'}", "/data/")).containsExactly("/data/a/", "/data/b");
    assertThat(keys("{'prefix':'%s'}", "/data")).containsExactly("/data/");
    JsonObject first = site.post("balsa/keys", "{'prefix':'%s','limit':1}", "/data/");
    assertThat(names(first)).containsExactly("/data/a/");
    String next = decoded(first.get("next"));
    JsonObject second = site.post("balsa/keys", "{'prefix':'%s','start':'%s'}", "/data/", next);
    assertThat(names(second)).containsExactly("/data/b");
    assertThat(second.has("next")).isFalse();
    // A page never starts before the prefix for which the permission was checked.
    assertThat(keys("{'prefix':'%s','start':'%s'}", "/data/", "/config/"))
        .containsExactly("/data/a/", "/data/b");
  }

  private static List<String> keys(String request, String... arguments) throws Exception {
    return names(site.post("balsa/keys", request, arguments));
  }

  private static List<String> names(JsonObject response) {
    return response.getAsJsonArray("entries").asList().stream()
        .map(entry -> decoded(entry.getAsJsonObject().get("key")))
        .toList();
  }

  @Test
  void historyContinuesBeforeDeletion() throws Exception {
    JsonObject all = site.post("balsa/history", "{'key':'%s'}", "/config/old");
    assertThat(deletions(all)).containsExactly(false, true, false);
    String second =
        all.getAsJsonArray("changes").get(1).getAsJsonObject().get("revision").getAsString();
    JsonObject earlier =
        site.post("balsa/history", "{'key':'%s','before':" + second + "}", "/config/old");
    assertThat(deletions(earlier)).containsExactly(false);
    JsonObject latest = site.post("balsa/history", "{'key':'%s','limit':1}", "/config/old");
    assertThat(deletions(latest)).containsExactly(false);
    assertThat(latest.get("more").getAsBoolean()).isTrue();
  }

  private static List<Boolean> deletions(JsonObject history) {
    return history.getAsJsonArray("changes").asList().stream()
        .map(change -> change.getAsJsonObject().has("deleted"))
        .toList();
  }

  private static Browser browser() {
    Prerequisite.CHROMIUM.assume(browser != null);
    return Objects.requireNonNull(browser);
  }

  /** Opens a view of the first member's console as a user who has already logged in. */
  private static Browser open(String user, String view) throws Exception {
    return site.open(browser(), user, view);
  }

  @Test
  void loginOpensOverview() throws Exception {
    Browser page = site.open(browser(), "");
    page.fill("name", "root");
    page.awaitText(" leads"); // The public report.
    page.fill("password", "wrong");
    page.click("Log in");
    page.awaitText("invalid user ID or password.");
    page.fill("password", "secret");
    page.click("Log in");
    page.awaitText("m" + cluster.awaitLeader().number() + " leads");
    page.await(SHOWS_LINKS);
    site.post("kv/range", "{'key':'%s'}", "/config/first");
    page.await("/root/.test(document.querySelector('.load tbody')?.innerText)");

    // Hide the tab and advance its clock. A hidden tab doesn't poll, so its health report becomes
    // outdated.
    page.run(
        "Object.defineProperty(document, 'hidden', {value: true}); const now = Date.now; let step = 0; Date.now = () => now() + 10000 * ++step");
    page.awaitText("Unknown. The last report is from");
  }

  @Test
  void loginOpensLinkedKey() throws Exception {
    Browser page = site.open(browser(), "/key//config/first");
    page.run("window.errors = []; addEventListener('error', event => errors.push(event.message))");
    page.fill("name", "root");
    page.fill("password", "secret");
    page.click("Log in");
    page.awaitText("still current");
    page.await("errors.length === 0");
  }

  @Test
  void keyShowsItsHistoryAndChanges() throws Exception {
    Browser page = open("root", "/keys");
    page.click("/config/");
    page.await("document.querySelector('a[href=\"#/key//config/limit\"]')");
    page.run("document.querySelector('a[href=\"#/key//config/limit\"]').click()");
    page.awaitText("{ \"max\": 2, \"unit\": \"s\" }");
    page.await("/\\d:\\d\\d:\\d\\d/.test(document.querySelector('.history .stamp').textContent)");
    page.click("Changes");
    page.awaitText("- \"max\": 1, + \"max\": 2,");
    page.run("document.querySelectorAll('.history button')[1].click()");
    page.click("JSON");
    page.awaitText("{ \"max\": 1, \"unit\": \"s\" }");
  }

  @Test
  void valueFromBeforeCompactionIsShown() throws Exception {
    open("root", "/key//config/first").awaitText("still current");
  }

  @Test
  void dialogNeverChangesWhatItDoesNotShow() throws Exception {
    site.post("kv/put", "{'key':'%s','value':'%s'}", "/config/edited", "one");
    Browser page = open("root", "/key//config/edited");
    page.await("document.querySelector('pre.value')?.innerText === 'one'");
    page.click("Edit");
    site.post("kv/put", "{'key':'%s','value':'%s'}", "/config/edited", "two");
    page.await("document.querySelector('pre.value').innerText === 'two'"); // Behind the dialog.
    page.fill("value", "three");
    page.click("Save");
    page.awaitText("The key has changed since you opened it.");
    page.run("location.hash = '#/key//config/first'");
    page.awaitText("still current");
    page.await("!document.querySelector('dialog')");
  }

  @Test
  void watchShowsChangesAsTheyHappen() throws Exception {
    Browser page = open("root", "/watch//live/");
    page.awaitText("Waiting for changes");
    site.post("kv/put", "{'key':'%s','value':'%s'}", "/live/x", "first <b>value</b>");
    page.awaitText("put /live/x first <b>value</b>");
    site.post("kv/put", "{'key':'%s','value':'%s'}", "/live/long", "x".repeat(201));
    page.awaitText("put /live/long " + "x".repeat(200) + "…");
    site.post("kv/deleterange", "{'key':'%s'}", "/live/x");
    page.awaitText("delete /live/x");
  }

  @Test
  void refusalNamesReason() throws Exception {
    Browser page = open("alice", "/keys");
    page.awaitText("You may read: /config/…");
    ConsoleSite.go(page, "/key//data/b");
    page.awaitText("Permission denied. alice may read: /config/… alice may change: nothing");
  }

  @Test
  void withoutQuorumNothingIsCalledCurrent() throws Exception {
    Browser page = open("root", "/key//config/first");
    page.awaitText("still current");
    cluster.member(1).stop();
    cluster.member(2).stop();
    try {
      ConsoleSite.go(page, "/access");
      page.await("/unknown/i.test(document.querySelector('main').innerText)");
      page.await("!/Authentication is o|There are no/.test(document.body.innerText)");
      ConsoleSite.go(page, "/key//config/first");
      page.awaitText("This may not be the latest state.");
      page.open(cluster.member(0).clientUrl() + "/console/#/access");
      page.awaitText("Unknown.");
      page.await("!/Authentication is o|There are no/.test(document.body.innerText)");
    } finally {
      cluster.startAll();
    }
    page.awaitText("Authentication is on.");
  }

  @Test
  void membersAreAddedRemovedAndMadeLeader() throws Exception {
    Browser page = open("root", "/members");
    int leader = cluster.awaitLeader().number();
    page.click("Make leader");
    page.click("Move leadership");
    cluster.await(() -> !cluster.member(leader).server().node().status().isLeader());
    page.await("!document.querySelector('dialog')");
    page.click("Add a member");
    page.fill("url", "http://127.0.0.1:1");
    page.click("Add");
    page.awaitText("NAME=http://127.0.0.1:1");
    page.click("Close");
    page.awaitText("new member at 127.0.0.1:1");
    page.run(
        "[...document.querySelectorAll('tr')].find(row => row.innerText.includes('new member'))"
            + ".querySelector('.danger').click()");
    page.click("Remove");
    page.await("!document.body.innerText.includes('new member')");
  }

  @Test
  void pageSurvivesRestartOfItsMember() throws Exception {
    Browser page = open("root", "/overview");
    page.await(SHOWS_LINKS);
    cluster.member(0).stop();
    page.awaitText("m0 doesn’t answer.");
    page.await("!document.querySelector('.dot.ok, .notice.ok')");
    page.await(
        "[...document.querySelectorAll('.outage a')].some(a => a.href === '%s/console/#/overview')"
            .formatted(cluster.member(1).clientUrl()));
    cluster.member(0).start();
    site.renewToken();
    page.await("!document.querySelector('.outage')");
    // Also accept an ended session: a member that was stopped cleanly doesn't know its former
    // tokens.
    page.await("/ leads|session has ended/.test(document.body.innerText)");
  }
}

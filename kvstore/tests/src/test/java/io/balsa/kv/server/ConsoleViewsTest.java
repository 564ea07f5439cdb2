package io.balsa.kv.server;

import static io.balsa.kv.server.ConsoleSite.go;
import static io.balsa.kv.server.ConsoleSite.logIn;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.test.Prerequisite;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console shows what is, and saves what it shows. A real browser uses one member with TLS and JSON Web Tokens. */
@Timeout(120)
@Tag("long")
final class ConsoleViewsTest {
  private static final String NO_DIALOG = "!document.querySelector('dialog')";

  @TempDir private static Path dir;
  private static Cluster cluster;
  private static ConsoleSite site;
  private static Browser page;

  @BeforeAll
  static void start() throws Exception {
    Optional<Path> chromium = Browser.find();
    Prerequisite.CHROMIUM.assume(chromium.isPresent());
    CertificateAuthority authority = new CertificateAuthority(dir, "authority");
    Identity member = authority.issue("member");
    Path secret = Files.writeString(dir.resolve("jwt"), "k".repeat(32));
    cluster =
        TestClusters.start(
            dir.resolve("cluster"),
            1,
            "--cert-file=" + member.certificate(),
            "--key-file=" + member.key(),
            "--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + secret);
    HttpClient.Builder http = HttpClient.newBuilder().sslContext(authority.forHttp(member));
    site = new ConsoleSite(http, cluster.member(0).clientUrl());
    site.addUser("alice", "READWRITE", "/alice/", "/alice0");
    site.addUser("bob", "READ", "/range/b", "/range/d");
    site.enableAuthentication();
    page =
        new Browser(
            chromium.orElseThrow(),
            dir.resolve("browser"),
            List.of(member.bundle().getCertificate()));
  }

  @AfterAll
  static void stop() throws Exception {
    if (page != null) {
      page.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  private static void awaitValue(String text) throws Exception {
    page.await("document.querySelector('.item pre.value')?.innerText === '" + text + "'");
  }

  private static void edit(String user, String key, String value, String draft) throws Exception {
    site.put(key, value);
    site.open(page, user, "/key/" + key);
    awaitValue(value);
    page.click("Edit");
    page.fill("value", draft);
  }

  /** Lets an asynchronous function with the parameter {@code send} answer the page's next call of a path. */
  private static void intercept(String path, String answer) throws Exception {
    page.run(
        """
        const real = fetch;
        window.fetch = (url, options) => {
          if (!String(url).endsWith('%s')) {
            return real(url, options);
          }
          window.fetch = real;
          return (%s)(() => real(url, options));
        };
        """
            .formatted(path, answer));
  }

  @Test
  void valuesSurviveAnEditByteForByte() throws Exception {
    List<String> values =
        List.of(
            "\0\1\377",
            "a\r\nb\n",
            "a\rb",
            "\357\273\277with a byte order mark",
            "\303\251 and half of it: \303",
            "C:\\xampp\\x41 \\\\ \n",
            "\\x41\r",
            "\n\n",
            "",
            "long\r\n".repeat(10) + "x".repeat(300_000));
    site.open(page, "root", "/keys");
    for (int i = 0; i < values.size(); i++) {
      String key = "/bytes/" + i;
      long revision = site.put(key, values.get(i));
      go(page, "/key/" + key);
      page.await("document.querySelector('.item .tools button:enabled')");
      page.click("Edit");
      page.await("document.querySelector('textarea')");
      page.run("document.querySelector('textarea').value += '!'");
      page.click("Save");
      page.await(NO_DIALOG);
      assertThat(site.get(key).get("mod_revision").getAsLong()).isGreaterThan(revision);
      assertThat(site.value(key)).isEqualTo(values.get(i) + "!");
    }
  }

  @Test
  void newKeyHasTheBytesThatWereTyped() throws Exception {
    site.open(page, "root", "/keys//typed/");
    page.click("New key");
    page.fill("key", "\\xampp");
    page.fill("value", "\\x41");
    page.click("Put");
    page.await(NO_DIALOG + " && location.hash.startsWith('#/key/')");
    assertThat(site.value("\\xampp")).isEqualTo("\\x41");

    page.click("New key");
    page.fill("key", "/typed/\\xampp\\xaddon");
    page.click("Put");
    page.awaitText("Some backslashes begin an escape, and some don’t.");
    page.fill("key", "/typed/ \\xff\\x0d\\\\ ");
    page.fill("value", "a\\b");
    page.run("document.querySelector('[name=value-escaped]').click()");
    page.run("document.querySelector('textarea').value += '\\\\x00'");
    page.click("Put");
    page.awaitText("000000 61 5c 62 00");
    page.awaitText("/typed/ \\xff\\x0d\\\\\\x20");
    assertThat(site.value("/typed/ \377\r\\ ")).isEqualTo("a\\b\0");
  }

  @Test
  void saveReplacesOnlyWhatTheUserHasSeenAndKeepsTheLease() throws Exception {
    edit("alice", "/alice/contested", "one", "mine");
    site.post("lease/grant", "{'ID':7,'TTL':3600}");
    site.post("kv/put", "{'key':'%s','lease':7}", "/of-root");
    site.post("kv/put", "{'key':'%s','value':'%s','lease':7}", "/alice/contested", "theirs");
    page.click("Save");
    page.await("document.querySelector('dialog pre')?.innerText === 'theirs'");
    page.click("Save");
    page.await("document.querySelector('dialog [name=seen]:invalid')");
    assertThat(site.value("/alice/contested")).isEqualTo("theirs");
    page.run("document.querySelector('[name=seen]').click()");
    page.click("Save");
    awaitValue("mine");
    assertThat(site.get("/alice/contested").get("lease").getAsLong()).isEqualTo(7);
  }

  @Test
  void saveWithoutAnAnswerHasAnUnknownOutcome() throws Exception {
    edit("alice", "/alice/lost", "one", "two");
    intercept(
        "kv/txn",
        "async () => Response.json({code: 14, message: 'etcdserver: request timed out'}, {status: 503})");
    page.click("Save");
    page.awaitText("The outcome is unknown. Request timed out.");
    intercept("kv/txn", "send => send().then(() => new Promise((_, fail) => window.lose = fail))");
    page.click("Save");
    page.await("window.lose");
    page.run("document.querySelector('dialog').close(); lose(new TypeError())"); // As Escape does.
    page.awaitText("The outcome is unknown. This member doesn’t answer.");
    page.click("Save");
    page.await(NO_DIALOG);
    assertThat(site.get("/alice/lost").get("version").getAsLong()).isEqualTo(2);
  }

  @Test
  void nextUserSeesNothingOfTheFormerOne() throws Exception {
    site.open(page, "alice", "/watch//alice/");
    page.awaitText("Waiting for changes");
    site.put("/alice/private-name", "private value");
    page.awaitText("private value");
    go(page, "/key//alice/private-name");
    awaitValue("private value");
    page.click("Edit");
    page.fill("value", "private draft");
    site.endLoginsOf("alice");
    page.awaitText("Your session has ended.");
    page.run(
        """
        window.leaks = [];
        window.look = () => /private/.test(document.body.textContent + document.querySelector('textarea')?.value)
            && leaks.push(document.body.textContent);
        new MutationObserver(look).observe(document.body, {subtree: true, childList: true, characterData: true});
        look();
        """);
    logIn(page, "bob");
    for (String view : List.of("/keys//alice/", "/watch//alice/")) {
      go(page, view);
      page.run("if (leaks.length > 0) throw new Error(leaks[0])");
      page.awaitText("Permission denied.");
    }
    page.await("leaks.length === 0 && " + NO_DIALOG);
  }

  @Test
  void draftWaitsForTheSameUser() throws Exception {
    edit("alice", "/alice/draft", "one", "my draft");
    site.endLoginsOf("alice");
    page.click("Save");
    page.awaitText("Your session has ended.");
    page.await(NO_DIALOG);
    logIn(page, "alice");
    page.await("document.querySelector('dialog:modal textarea')?.value === 'my draft'");
    assertThat(site.value("/alice/draft")).isEqualTo("one");
    page.click("Save");
    awaitValue("my draft");
  }

  @Test
  void watchResumesAtTheSameUsersNextLogin() throws Exception {
    site.open(page, "alice", "/watch//alice/").awaitText("Waiting for changes");
    site.endLoginsOf("alice");
    page.awaitText("Your session has ended.");
    site.put("/alice/meanwhile", "not missed");
    logIn(page, "alice");
    page.awaitText("put /alice/meanwhile not missed");
  }

  @Test
  void logOutEndsTheTokenAndTheWatch() throws Exception {
    site.addUser("erin", "READ", "/erin/", "/erin0");
    logIn(site.open(page, "/watch//erin/"), "erin");
    page.awaitText("Waiting for changes");
    page.run(
        """
        const headers = {Authorization: sessionStorage.getItem('balsa-token')};
        const ask = async () => {
          window.answer = (await fetch('/v3/balsa/status', {method: 'POST', headers})).status;
          setTimeout(ask, 100);
        };
        ask();
        """);
    page.await("window.answer === 200");
    page.click("Log out");
    page.await("answer === 401 && sessionStorage.length === 0 && location.hash === '#/watch'");
  }

  @Test
  void valueDisappearsWithThePermission() throws Exception {
    site.addUser("carol", "READ", "/carol", "");
    site.put("/carol", "granted");
    site.open(page, "carol", "/key//carol");
    awaitValue("granted");
    site.post("auth/user/revoke", "{'name':'carol','role':'carol'}");
    page.await("!/granted|rev \\d/.test(document.body.innerText)");
    page.awaitText("Permission denied.");
  }

  @Test
  void dataBelongsToOneClusterAndEndsWithTheOpenAccess() throws Exception {
    try (Cluster open = TestClusters.start(dir.resolve("open"), 1)) {
      ConsoleSite other = new ConsoleSite(HttpClient.newBuilder(), open.member(0).clientUrl());
      other.put("/key", "of the first");
      other.open(page, "/key//key");
      awaitValue("of the first");
      page.click("Edit");
      open.member(0).stop();
      page.awaitText("This is the state of");
      Trees.delete(open.member(0).dataDir());
      open.member(0).start("--initial-cluster-token=second");
      other.put("/key", "of the second");
      page.awaitText("Another cluster now answers at this address.");
      page.await(NO_DIALOG);
      go(page, "/key//key");
      awaitValue("of the second");

      other.addUser("dave", "READ", "/dave/", "/dave0");
      other.enableAuthentication();
      logIn(page, "dave");
      go(page, "/key//key");
      page.awaitText("Permission denied.");
      page.await("!document.body.innerText.includes('of the second')");

      page.click("Log out");
      page.await("document.querySelector('.login')");
      other.post("auth/disable", "{}");
      page.await("document.querySelector('nav')");
    }
  }

  @Test
  void keyIsReadAgainWhenTheUserReturns() throws Exception {
    site.put("/return", "old");
    site.open(page, "root", "/key//return");
    awaitValue("old");
    go(page, "/overview");
    long revision = site.put("/return", "new");
    page.awaitText("Revision " + revision);
    go(page, "/key//return");
    page.await("document.querySelector('.item pre.value')");
    page.run(
        "if (document.querySelector('.item pre.value').innerText !== 'new') throw new Error('old')");

    page.run("document.querySelectorAll('.history button')[1].click()");
    awaitValue("old");
    site.compact(revision);
    page.awaitText("Revision " + (revision - 1) + " was compacted.");
  }

  @Test
  void keyThatIsBeingReadIsNotCalledMissing() throws Exception {
    site.open(page, "root", "/keys").awaitText("New key");
    intercept("balsa/history", "send => new Promise(go => window.release = go).then(send)");
    go(page, "/key//missing");
    page.await("window.release && document.querySelector('.item').innerText.includes('Reading…')");
    page.run("release()");
    page.awaitText("This key doesn’t exist.");
  }

  @Test
  void watchShowsTheGapOfACompaction() throws Exception {
    site.open(page, "root", "/watch//gap/").awaitText("Waiting for changes");
    long seen = site.put("/gap/a", "seen");
    page.awaitText("put /gap/a seen");
    go(page, "/members");
    site.put("/gap/b", "compacted");
    site.put("/gap/b", "compacted");
    site.compact(site.put("/gap/c", "kept"));
    go(page, "/watch//gap/");
    page.awaitText("Some changes may be missing.");
    page.awaitText(
        "put /gap/c kept Revisions %d to %d were compacted".formatted(seen + 1, seen + 2));
    page.await("document.querySelector('.events td').innerText.startsWith('before ')");
  }

  @Test
  void watchResumesAfterARestart() throws Exception {
    site.open(page, "root", "/watch//restart/").awaitText("Waiting for changes");
    site.put("/restart/a", "before");
    page.awaitText("put /restart/a before");
    cluster.member(0).stop();
    try {
      page.awaitText("The watch is interrupted.");
    } finally {
      cluster.member(0).start();
    }
    site.put("/restart/b", "after");
    page.awaitText("put /restart/b after");
    page.await("document.querySelectorAll('.events tbody tr').length === 2");
  }

  @Test
  void longFolderFollowsTheStoreAndKeepsItsPlace() throws Exception {
    for (int first = 100; first < 400; first += 100) {
      String[] keys =
          IntStream.range(first, first + 100).mapToObj(i -> "/long/" + i).toArray(String[]::new);
      String puts =
          IntStream.range(0, keys.length)
              .mapToObj(_ -> "{'request_put':{'key':'%s'}}")
              .collect(Collectors.joining(","));
      site.post("kv/txn", "{'success':[" + puts + "]}", keys);
    }
    String entry = "document.querySelector('a[href=\"#/key//long/%s\"]')";
    String isInSight =
        "(box => box?.height > 0 && box.top >= 0 && box.top < innerHeight)(%s?.getBoundingClientRect())";
    site.open(page, "root", "/keys//long/").click("Show more");
    page.await(entry.formatted(399));
    site.post("kv/deleterange", "{'key':'%s'}", "/long/398");
    site.put("/long/new", "");
    page.await(entry.formatted("new") + " && !" + entry.formatted(398));

    page.run(entry.formatted(350) + ".scrollIntoView({block: 'center'})");
    page.run(entry.formatted(350) + ".click()");
    page.await(isInSight.formatted("document.querySelector('.item pre.value')"));
    page.await(isInSight.formatted(entry.formatted(350)));

    go(page, "/keys//long/");
    page.resize(400);
    try {
      page.run(entry.formatted(250) + ".scrollIntoView({block: 'center'})");
      page.run(entry.formatted(250) + ".click()");
      page.await(isInSight.formatted("document.querySelector('.item .back')"));
      page.click("‹ /long/");
      page.await(isInSight.formatted(entry.formatted(250)));
    } finally {
      page.resize(0);
    }
  }

  @Test
  void changesShowEveryDifference() throws Exception {
    String start = "x".repeat(39_000);
    record Change(String old, String now, String shown) {}
    List<Change> changes =
        List.of(
            new Change("{\"a\":1}", "{\"a\": 1}", "- {\"a\":1} + {\"a\": 1}"),
            new Change("a b", "a  b ", "- a b + a \\x20b\\x20"),
            new Change("\0" + start + "a", "\0" + start + "b", "at byte 39,001."),
            new Change("same", "same", "Both revisions have the same value."));
    site.open(page, "root", "/keys");
    for (Change change : changes) {
      String key = "/changes/" + changes.indexOf(change);
      site.put(key, change.old());
      site.put(key, change.now());
      go(page, "/key/" + key);
      page.click("Changes");
      page.awaitText(change.shown());
    }
  }

  @Test
  void noRoleOrAccessIsPreselected() throws Exception {
    site.open(page, "root", "/access");
    for (String button : List.of("+ role", "+ permission")) {
      page.click(button);
      page.await("document.querySelector('dialog select:invalid')?.value === ''");
      page.click("Cancel");
    }
    page.click("+ role");
    page.fill("role", "bob");
    page.click("Give");
    page.awaitText("alice Password Delete alice × bob ×");
    site.post("auth/user/revoke", "{'name':'alice','role':'bob'}");
    page.awaitText("alice Password Delete alice × + role");
  }

  @Test
  void rangeOfAPermissionListsItsKeys() throws Exception {
    for (String name : List.of("a", "c", "d")) {
      site.put("/range/" + name, "value of " + name);
    }
    site.open(page, "bob", "/keys").await("document.querySelectorAll('.entries a').length === 1");
    page.run("document.querySelector('.entries a').click()");
    awaitValue("value of c");
  }

  @Test
  void onlyPermittedActionsAreOffered() throws Exception {
    String noAction =
        "![...document.querySelectorAll('main :is(button, .button)')]"
            + ".some(one => /Edit|Delete|New key|Watch|Password|Add|Turn|\\+|×/.test(one.innerText))";
    site.put("/range/c", "value of c");
    site.open(page, "bob", "/access").awaitText("read /range/b to");
    page.await(noAction);
    go(page, "/key//range/c");
    awaitValue("value of c");
    page.await(noAction);
    go(page, "/members");
    page.awaitText("The cluster has store version");
    page.await(noAction);
  }
}

package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.stream.Stream;

/**
 * The address of a console, and the JSON API behind it. Strings in its calls have one character for each byte. Every user has the
 * password {@code secret}. Not thread-safe.
 */
final class ConsoleSite {
  private final HttpClient http;
  private final String url;
  private String token = "";

  ConsoleSite(HttpClient.Builder http, String url) {
    this.http = http.version(HttpClient.Version.HTTP_1_1).build();
    this.url = url;
  }

  /** Calls the JSON API, as root if authentication is on. The arguments are encoded in Base64. */
  JsonObject post(String path, String json, String... arguments) throws Exception {
    Object[] encoded =
        Stream.of(arguments)
            .map(bytes ->
                Base64.getEncoder().encodeToString(bytes.getBytes(StandardCharsets.ISO_8859_1)))
            .toArray();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + "/v3/" + path))
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"').formatted(encoded)));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return JsonParser.parseString(response.body()).getAsJsonObject();
  }

  static String decoded(JsonElement base64) {
    return new String(
        Base64.getDecoder().decode(base64.getAsString()), StandardCharsets.ISO_8859_1);
  }

  /** Returns the revision of the write. */
  long put(String key, String value) throws Exception {
    JsonObject response = post("kv/put", "{'key':'%s','value':'%s'}", key, value);
    return response.getAsJsonObject("header").get("revision").getAsLong();
  }

  /** Returns a key that must exist. */
  JsonObject get(String key) throws Exception {
    JsonObject response = post("kv/range", "{'key':'%s'}", key);
    assertThat(response.has("kvs")).as("%s exists", key).isTrue();
    return response.getAsJsonArray("kvs").get(0).getAsJsonObject();
  }

  String value(String key) throws Exception {
    JsonObject found = get(key);
    return found.has("value") ? decoded(found.get("value")) : "";
  }

  void compact(long revision) throws Exception {
    post("kv/compaction", "{'revision':" + revision + "}");
  }

  /** Adds a user with a role of the same name, which has one permission. */
  void addUser(String name, String access, String key, String end) throws Exception {
    post("auth/user/add", "{'name':'" + name + "','password':'secret'}");
    post("auth/role/add", "{'name':'" + name + "'}");
    String permission = "{'permType':'" + access + "','key':'%s','range_end':'%s'}";
    post("auth/role/grant", "{'name':'" + name + "','perm':" + permission + "}", key, end);
    post("auth/user/grant", "{'user':'" + name + "','role':'" + name + "'}");
  }

  /** Makes the tokens of a user other than root invalid. */
  void endLoginsOf(String user) throws Exception {
    post("auth/user/changepw", "{'name':'" + user + "','password':'secret'}");
  }

  void enableAuthentication() throws Exception {
    post("auth/user/add", "{'name':'root','password':'secret'}");
    post("auth/user/grant", "{'user':'root','role':'root'}");
    post("auth/enable", "{}");
    renewToken();
  }

  void renewToken() throws Exception {
    token = tokenOf("root");
  }

  private String tokenOf(String user) throws Exception {
    return post("auth/authenticate", "{'name':'" + user + "','password':'secret'}")
        .get("token")
        .getAsString();
  }

  /** Opens a view without a login. */
  Browser open(Browser page, String view) throws Exception {
    return openAfter(page, "sessionStorage.clear()", view);
  }

  /** Opens a view as a user who has already logged in. */
  Browser open(Browser page, String user, String view) throws Exception {
    String login =
        "sessionStorage.setItem('balsa-token', '%s'); sessionStorage.setItem('balsa-user', '%s')";
    return openAfter(page, login.formatted(tokenOf(user), user), view);
  }

  private Browser openAfter(Browser page, String script, String view) throws Exception {
    page.open(url + "/version"); // The console shares its storage with this page.
    page.run(script);
    page.open(url + "/console/#" + view);
    return page;
  }

  static void logIn(Browser page, String user) throws Exception {
    page.await("document.querySelector('.login')");
    page.fill("name", user);
    page.fill("password", "secret");
    page.click("Log in");
    page.await("document.querySelector('.who .user')?.innerText === '" + user + "'");
  }

  /** Moves to another view of the open console, and waits until it has seen the move. */
  static void go(Browser page, String view) throws Exception {
    page.run(
        "window.hasMoved = location.hash === '#%1$s'; addEventListener('hashchange', () => hasMoved = true, {once: true}); location.hash = '#%1$s'"
            .formatted(view));
    page.await("hasMoved");
  }
}

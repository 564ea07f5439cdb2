package io.balsa.kv.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.balsa.kv.server.TestClusters;
import io.balsa.kv.testkit.cluster.Cluster;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the examples of etcd's documentation ("gRPC gateway", "Interacting with etcd", "API concurrency reference") by curl to a
 * real etcd and to Balsa. The JSON responses must be equal except for ids, terms and tokens.
 */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
final class GatewayDifferentialTest {
  private static final Pattern CLUSTER_SPECIFIC =
      Pattern.compile("\"(cluster_id|member_id|raft_term|token)\":\"[^\"]*\"");

  private Cluster etcdServer;
  private Cluster balsaServer;
  private Curl etcd;
  private Curl balsa;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    etcdServer = TestClusters.recentEtcd(dir.resolve("etcd"));
    etcd = new Curl(etcdServer);
    balsaServer = TestClusters.balsaProcess(dir.resolve("balsa"));
    balsa = new Curl(balsaServer);
  }

  @AfterAll
  void stop() {
    if (etcdServer != null) {
      etcdServer.close();
    }
    if (balsaServer != null) {
      balsaServer.close();
    }
  }

  @Test
  @Order(1)
  void putAndGet() throws Exception {
    assertSameReply("/v3/kv/put", "{\"key\": \"Zm9v\", \"value\": \"YmFy\"}");
    assertSameReply("/v3/kv/range", "{\"key\": \"Zm9v\"}");
    assertSameReply("/v3/kv/range", "{\"key\": \"Zm9v\", \"range_end\": \"Zm9w\"}");
    assertSameReply("/v3/kv/put", "{\"key\": \"Zm9v\", \"value\": \"YmF6\", \"prev_kv\": true}");
    assertSameReply("/v3/kv/range", "{\"key\": \"Zm9v\", \"revision\": \"2\"}");
    assertSameReply("/v3/kv/range", "{\"key\": \"AA==\", \"range_end\": \"AA==\", \"limit\": 1}");
    assertSameReply(
        "/v3/kv/range", "{\"key\": \"AA==\", \"range_end\": \"AA==\", \"count_only\": true}");
    assertSameReply("/v3/kv/range", "{\"key\": \"Zm9v\", \"keys_only\": true}");
    assertSameReply("/v3/kv/range", "{\"key\": \"bm9uZQ==\"}");
    assertSameReply("/v3beta/kv/range", "{\"key\": \"Zm9v\"}");
  }

  @Test
  @Order(2)
  void watch() throws Exception {
    String create = "{\"create_request\": {\"key\":\"d2F0Y2hlZA==\", \"prev_kv\": true} }";
    try (Curl.Lines etcds = etcd.stream("/v3/watch", create);
        Curl.Lines balsas = balsa.stream("/v3/watch", create)) {
      assertSameNextLine(etcds, balsas);
      assertSameReply("/v3/kv/put", "{\"key\": \"d2F0Y2hlZA==\", \"value\": \"YmFy\"}");
      assertSameNextLine(etcds, balsas);
      assertSameReply("/v3/kv/put", "{\"key\": \"d2F0Y2hlZA==\", \"value\": \"YmF6\"}");
      assertSameNextLine(etcds, balsas);
      assertSameReply("/v3/kv/deleterange", "{\"key\": \"d2F0Y2hlZA==\"}");
      assertSameNextLine(etcds, balsas);
    }
    String fromFirstRevision =
        "{\"create_request\": {\"key\":\"AA==\", \"range_end\":\"AA==\", \"start_revision\":\"2\"}}";
    try (Curl.Lines etcds = etcd.stream("/v3/watch", fromFirstRevision);
        Curl.Lines balsas = balsa.stream("/v3/watch", fromFirstRevision)) {
      assertSameNextLine(etcds, balsas);
      assertSameNextLine(etcds, balsas);
    }
    String emptyRange = "{\"create_request\": {\"key\":\"Yg==\", \"range_end\":\"YQ==\"}}";
    try (Curl.Lines etcds = etcd.stream("/v3/watch", emptyRange);
        Curl.Lines balsas = balsa.stream("/v3/watch", emptyRange)) {
      assertSameNextLine(etcds, balsas);
    }
  }

  @Test
  @Order(3)
  void transactions() throws Exception {
    assertSameReply(
        "/v3/kv/txn",
        "{\"compare\":[{\"target\":\"CREATE\",\"key\":\"Zm9v\",\"createRevision\":\"2\"}],"
            + "\"success\":[{\"requestPut\":{\"key\":\"Zm9v\",\"value\":\"YmFy\"}}]}");
    assertSameReply(
        "/v3/kv/txn",
        "{\"compare\":[{\"version\":\"3\",\"result\":\"EQUAL\",\"target\":\"VERSION\",\"key\":\"Zm9v\"}],"
            + "\"success\":[{\"requestRange\":{\"key\":\"Zm9v\"}}]}");
    assertSameReply(
        "/v3/kv/txn",
        "{\"compare\":[{\"value\":\"eA==\",\"target\":\"VALUE\",\"key\":\"Zm9v\"}],"
            + "\"failure\":[{\"request_delete_range\":{\"key\":\"Zm9v\",\"prev_kv\":true}},"
            + "{\"request_txn\":{\"success\":[{\"request_put\":{\"key\":\"YQ==\"}}]}}]}");
    assertSameReply("/v3/kv/txn", "{}");
  }

  @Test
  @Order(4)
  void leases() throws Exception {
    assertSameReply("/v3/lease/grant", "{\"TTL\": 600, \"ID\": 4711}");
    assertSameReply("/v3/lease/grant", "{\"TTL\": 600, \"ID\": 4711}");
    assertSameReply(
        "/v3/kv/put", "{\"key\": \"bGVhc2Vk\", \"value\": \"YmFy\", \"lease\": \"4711\"}");
    assertSameReply("/v3/kv/range", "{\"key\": \"bGVhc2Vk\"}");
    assertSameReply("/v3/lease/keepalive", "{\"ID\": 4711}");
    assertSameReply("/v3/lease/keepalive", "{\"ID\": 99}");
    assertSameReply("/v3/lease/timetolive", "{\"ID\": 99, \"keys\": true}");
    assertSameReply("/v3/kv/lease/timetolive", "{\"ID\": 99}");
    assertSameReply("/v3/lease/leases", "{}");
    assertSameReply("/v3/kv/lease/leases", "{}");
    assertSameReply("/v3/lease/revoke", "{\"ID\": 4711}");
    assertSameReply("/v3/kv/lease/revoke", "{\"ID\": 4711}");
    assertSameReply("/v3/kv/range", "{\"key\": \"bGVhc2Vk\"}");
  }

  @Test
  @Order(5)
  void locksAndElections() throws Exception {
    assertSameReply("/v3/lease/grant", "{\"TTL\": 600, \"ID\": 11259375}");
    assertSameReply("/v3/lock/lock", "{\"name\": \"bXlsb2Nr\", \"lease\": \"11259375\"}");
    assertSameReply("/v3/lock/unlock", "{\"key\": \"bXlsb2NrL2FiY2RlZg==\"}");
    assertSameReply("/v3/lock/unlock", "{\"key\": \"bXlsb2NrL2FiY2RlZg==\"}");
    assertSameReply("/v3/lock/lock", "{\"name\": \"bXlsb2Nr\", \"lease\": \"5\"}");
    assertSameReply("/v3/election/leader", "{\"name\": \"bXllbGVjdA==\"}");
    Curl.Reply campaignReply =
        assertSameReply(
            "/v3/election/campaign",
            "{\"name\": \"bXllbGVjdA==\", \"lease\": \"11259375\", \"value\": \"bWU=\"}");
    String leader =
        JsonParser.parseString(campaignReply.body()).getAsJsonObject().get("leader").toString();
    assertSameReply("/v3/election/leader", "{\"name\": \"bXllbGVjdA==\"}");
    assertSameReply("/v3/election/proclaim", "{\"leader\": " + leader + ", \"value\": \"eW91\"}");
    String observe = "{\"name\": \"bXllbGVjdA==\"}";
    try (Curl.Lines etcds = etcd.stream("/v3/election/observe", observe);
        Curl.Lines balsas = balsa.stream("/v3/election/observe", observe)) {
      assertSameNextLine(etcds, balsas);
    }
    assertSameReply("/v3/election/resign", "{\"leader\": " + leader + "}");
    assertSameReply("/v3/election/proclaim", "{\"leader\": " + leader + ", \"value\": \"eW91\"}");
    assertSameReply("/v3/election/proclaim", "{}");
    assertSameReply("/v3/lease/revoke", "{\"ID\": 11259375}");
  }

  @Test
  @Order(6)
  void deletesAndCompactions() throws Exception {
    assertSameReply("/v3/kv/put", "{\"key\": \"Zm9v\", \"value\": \"YmFy\"}");
    assertSameReply(
        "/v3/kv/deleterange", "{\"key\": \"Zm9v\", \"range_end\": \"Zm9w\", \"prev_kv\": true}");
    assertSameReply("/v3/kv/deleterange", "{\"key\": \"Zm9v\"}");
    assertSameReply("/v3/kv/compaction", "{\"revision\": \"5\"}");
    assertSameReply("/v3/kv/compaction", "{\"revision\": \"5\", \"physical\": true}");
    assertSameReply("/v3/kv/compaction", "{\"revision\": \"5000\"}");
    assertSameReply("/v3/kv/range", "{\"key\": \"Zm9v\", \"revision\": 3}");
    String compacted = "{\"create_request\": {\"key\":\"Zm9v\", \"start_revision\":\"2\"}}";
    try (Curl.Lines etcds = etcd.stream("/v3/watch", compacted);
        Curl.Lines balsas = balsa.stream("/v3/watch", compacted)) {
      assertSameNextLine(etcds, balsas);
      assertSameNextLine(etcds, balsas);
    }
  }

  @Test
  @Order(7)
  void unusualRequests() throws Exception {
    assertSameReply("/v3/kv/put", "{}");
    assertSameReply("/v3/kv/put", "");
    assertSameReply("/v3/kv/put", "{\"key\": \"Zm9v\", \"value\": null}");
    assertSameReply(
        "/v3/kv/put", "{\"key\": \"Zm9v\", \"ignore_value\": true, \"value\": \"YQ==\"}");
    assertSameReply(
        "/v3/kv/range", "{\"key\": \"Zm9v\", \"sort_order\": 1, \"sort_target\": \"VALUE\"}");
    assertSameReply("/v3/kv/range", "{\"key\": \"Zm9v\", \"no_such_field\": 1}");
    assertSameReply(
        "/v3/kv/range", "{\"key\": \"Zm9v\", \"rangeEnd\": \"Zm9w\", \"limit\": \"1\"}");
    assertSameReply("/v3/lease/grant", "{\"TTL\": \"9000000001\"}");
  }

  /** Both servers reject invalid JSON, with different error texts. */
  @Test
  @Order(7)
  void invalidJsonIsRejected() throws Exception {
    for (String json :
        List.of(
            "{\"key\": 1}",
            "{\"key\": \"Zm9v\", \"lease\": \"a\"}",
            "{\"key\": \"Zm9v\"",
            "{\"key\": \"Zm9v\", \"key\": \"Zm9v\"}",
            "{'key': 'Zm9v'}",
            "null",
            "key=foo",
            "[]")) {
      Expected badRequest = new Expected(400, "\"code\":3");
      assertDifferentReplies("/v3/kv/put", json, badRequest, badRequest);
    }
  }

  @Test
  @Order(7)
  void unknownPathsAndMethods() throws Exception {
    assertSameReply("/v3/no/such", "{}");
    assertSameReply("/v3/kv", "{}");
    compareReplies("GET", etcd.get("/v3/kv/range"), balsa.get("/v3/kv/range"));
    compareReplies(
        "DELETE",
        etcd.get("/v3/kv/range", "-X", "DELETE"),
        balsa.get("/v3/kv/range", "-X", "DELETE"));
    compareReplies("health", etcd.get("/health"), balsa.get("/health"));
    // An unknown enum name is ignored like an unknown field.
    assertSameReply("/v3/kv/range", "{\"key\": \"Zm9v\", \"sort_order\": \"NOPE\"}");
    assertSameReply("/v3/kv/range", "{\"key\": \"_-8=\"}");
  }

  @Test
  @Order(8)
  void authentication() throws Exception {
    assertSameReply("/v3/auth/user/add", "{\"name\": \"root\", \"password\": \"pass\"}");
    assertSameReply("/v3/auth/user/add", "{\"name\": \"root\", \"password\": \"pass\"}");
    assertSameReply("/v3/auth/role/add", "{\"name\": \"root\"}");
    assertSameReply("/v3/auth/user/grant", "{\"user\": \"root\", \"role\": \"root\"}");
    assertSameReply("/v3/auth/user/get", "{\"name\": \"root\"}");
    assertSameReply("/v3/auth/user/list", "{}");
    assertSameReply("/v3/auth/role/add", "{\"name\": \"reader\"}");
    assertSameReply(
        "/v3/auth/role/grant",
        "{\"name\": \"reader\", \"perm\": {\"permType\": \"READ\", \"key\": \"Zm9v\"}}");
    assertSameReply("/v3/auth/role/get", "{\"role\": \"reader\"}");
    assertSameReply("/v3/auth/role/list", "{}");
    assertSameReply("/v3/auth/authenticate", "{\"name\": \"root\", \"password\": \"pass\"}");
    assertSameReply("/v3/auth/enable", "{}");
    assertSameReply("/v3/kv/put", "{\"key\": \"Zm9v\", \"value\": \"YmFy\"}");
    assertSameReply("/v3/auth/authenticate", "{\"name\": \"root\", \"password\": \"wrong\"}");
    assertSameReply("/v3/auth/authenticate", "{\"name\": \"root\", \"password\": \"pass\"}");
    Curl.Reply etcds =
        etcd.post(
            "/v3/kv/put",
            "{\"key\": \"Zm9v\", \"value\": \"YmFy\"}",
            "-H",
            "Authorization: " + token(etcd));
    Curl.Reply balsas =
        balsa.post(
            "/v3/kv/put",
            "{\"key\": \"Zm9v\", \"value\": \"YmFy\"}",
            "-H",
            "Authorization: " + token(balsa));
    assertThat(balsas.status()).isEqualTo(200);
    compareReplies("put with token", etcds, balsas);
    compareReplies(
        "disable",
        etcd.post("/v3/auth/disable", "{}", "-H", "Authorization: " + token(etcd)),
        balsa.post("/v3/auth/disable", "{}", "-H", "Authorization: " + token(balsa)));
  }

  private static String token(Curl server) throws Exception {
    String reply =
        server.post("/v3/auth/authenticate", "{\"name\": \"root\", \"password\": \"pass\"}").body();
    return JsonParser.parseString(reply).getAsJsonObject().get("token").getAsString();
  }

  /** Sends a request to both servers and compares the responses. Returns Balsa's response. */
  private Curl.Reply assertSameReply(String path, String body) throws Exception {
    Curl.Reply etcdReply = etcd.post(path, body);
    Curl.Reply balsaReply = balsa.post(path, body);
    compareReplies(path + " " + body, etcdReply, balsaReply);
    return balsaReply;
  }

  private static void compareReplies(String what, Curl.Reply etcdReply, Curl.Reply balsaReply) {
    assertThat(balsaReply.status())
        .as("%s: %s", what, balsaReply.body())
        .isEqualTo(etcdReply.status());
    assertThat(withoutIds(balsaReply.body()))
        .as(what)
        .isEqualTo(withoutIds(compact(etcdReply.body())));
  }

  private static void assertSameNextLine(Curl.Lines etcds, Curl.Lines balsas) throws Exception {
    assertThat(withoutIds(balsas.next())).isEqualTo(withoutIds(compact(etcds.next())));
  }

  /** Go's protobuf library writes a space after each comma in some builds of etcd, depending on a hash of the binary. */
  private static String compact(String json) {
    return JsonParser.parseString(json).toString();
  }

  private static String withoutIds(String body) {
    return CLUSTER_SPECIFIC.matcher(body).replaceAll("\"$1\":\"own\"");
  }

  /** Checks an intended difference: the expected replies of etcd and of Balsa. */
  private void assertDifferentReplies(
      String path, String body, Expected etcdReply, Expected balsaReply) throws Exception {
    etcdReply.check(path + " to etcd", etcd.post(path, body));
    balsaReply.check(path + " to balsa", balsa.post(path, body));
  }

  private record Expected(int status, String expectedText) {
    void check(String what, Curl.Reply reply) {
      assertThat(reply.status()).as("%s: %s", what, reply.body()).isEqualTo(status);
      assertThat(reply.body()).as(what).contains(expectedText);
    }
  }
}

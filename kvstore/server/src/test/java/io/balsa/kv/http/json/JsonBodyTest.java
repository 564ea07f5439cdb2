package io.balsa.kv.http.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.sun.management.ThreadMXBean;
import io.balsa.kv.api.ApiServices;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.TxnRequest;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonBodyTest {

  @Test
  void emptyBodyHasNoRequests() throws Exception {
    assertThat(keepAlives("")).isEmpty();
    assertThat(keepAlives(" \r\n\t ")).isEmpty();
  }

  @Test
  void whitespaceBetweenRequestsIsOptional() throws Exception {
    assertThat(keepAlives("{\"ID\":1}{\"ID\":\"2\"} \n{ \"ID\" : 3 }\n"))
        .containsExactly(1L, 2L, 3L);
  }

  @Test
  void bracesAndQuotesInStringsAreIgnored() throws Exception {
    assertThat(keepAlives("{\"x\":\"}\\\"}{\",\"ID\":1}{\"y\":[{},\"]\"],\"ID\":2}"))
        .containsExactly(1L, 2L);
  }

  @Test
  void largeNumbersKeepAllDigits() throws Exception {
    assertThat(keepAlives("{\"ID\":9223372036854775807}{\"ID\":\"9223372036854775807\"}"))
        .containsExactly(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  @Test
  void bothFieldSpellingsAndBase64AlphabetsAreAccepted() throws Exception {
    ByteString bytes = ByteString.copyFrom(new byte[] {-1, -17});
    for (String body :
        List.of("{\"prev_kv\":true,\"value\":\"/+8=\"}", "{\"prevKv\":true,\"value\":\"_-8\"}")) {
      Message put = body(body, PutRequest.getDefaultInstance()).next().orElseThrow();
      assertThat(put).isEqualTo(PutRequest.newBuilder().setPrevKv(true).setValue(bytes).build());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{",
        "}",
        "[]",
        "3",
        "null",
        "\"x\"",
        "{\"ID\":}",
        "{\"ID\":\"x\"}",
        "{\"ID\":1",
        "{'ID':1}",
        "{ID:1}",
        "\ufeff{\"ID\":1}",
        "{\"ID\":1,\"ID\":1}",
        "{\"ID\":1,}",
        "{\"ID\":01}",
        "{/* one */\"ID\":1}",
        "{\"ID\":1,\"x\":TRUE}",
        "key=value"
      })
  void invalidRequestIsRejected(String body) {
    JsonBody requests = body(body, LeaseKeepAliveRequest.getDefaultInstance());
    assertThatThrownBy(requests::next).isInstanceOf(InvalidProtocolBufferException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'value':1234",
        "'value':true",
        "'value':['YQ==']",
        "'value':'YQ='",
        "'value':'+_8='",
        "'prev_kv':'true'",
        "'prev_kv':[true]",
        "'lease':[1]",
        "'lease':'+1'",
        "'lease':'01'",
        "'lease':1.5",
        "'lease':9223372036854775808",
        "'lease':1e999999999",
        "'lease':1e-999999999",
        "'prev_kv':null,'prevKv':true",
        "'x':'\\ud800'"
      })
  void invalidFieldIsRejectedWithItsPath(String field) {
    assertThatThrownBy(() ->
            parse("{'success':[{'request_put':{" + field + "}}]}", TxnRequest.getDefaultInstance()))
        .hasMessageStartingWith("invalid JSON: ")
        .hasMessageContaining("$.success[0].request_put.");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "[null]",
        "[{'target':true}]",
        "[{'target':2147483648}]",
        "[{'version':0,'lease':0}]"
      })
  void invalidListEnumOrAlternativeIsRejected(String compare) {
    assertThatThrownBy(() -> parse("{'compare':" + compare + "}", TxnRequest.getDefaultInstance()))
        .hasMessageStartingWith("invalid JSON: $.compare");
  }

  @Test
  void nameMustBeAStringInUtf8() {
    Message user = AuthUserGetRequest.getDefaultInstance();
    assertThatThrownBy(() -> parse("{'name':1}", user)).hasMessageEndingWith("must be a string");
    byte[] latin1 = "{\"name\":\"\u00e4\"}".getBytes(StandardCharsets.ISO_8859_1);
    assertThatThrownBy(new JsonBody(latin1, user, count -> {})::next).hasMessageEndingWith("UTF-8");
  }

  @Test
  void unusualSpellingsMeanTheSameAsInEtcd() throws Exception {
    String json =
        "{'key':'YWFh\\n','limit':'0.1e2','revision':null,'sortOrder':7,'sort_target':'1','x':1,'x':2}";
    assertThat(parse(json, RangeRequest.getDefaultInstance()))
        .isEqualTo(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("aaa"))
                .setLimit(10)
                .setSortOrderValue(7)
                .build());
    assertThat(parse("{'ID':18446744073709551615}", MemberRemoveRequest.getDefaultInstance()))
        .isEqualTo(MemberRemoveRequest.newBuilder().setID(-1).build());
  }

  @Test
  void allFieldsOfAllRequestsAreValidated() {
    for (Rpc rpc : Rpc.values()) {
      if (!rpc.jsonPaths().isEmpty()) {
        Message request = ApiServices.prototypes(rpc.fullName()).request();
        for (FieldDescriptor field : request.getDescriptorForType().getFields()) {
          assertThatThrownBy(() -> parse("{'" + field.getName() + "':[[]]}", request))
              .isInstanceOf(InvalidProtocolBufferException.class);
        }
      }
    }
  }

  @Test
  void nestingIsLimitedAsInGrpc() throws Exception {
    String deepest = "{'success':[{'request_txn':".repeat(50) + "{}" + "}]}".repeat(50);
    Message txn = parse(deepest, TxnRequest.getDefaultInstance());
    assertThat(TxnRequest.parseFrom(txn.toByteArray())).isEqualTo(txn);
    assertThatThrownBy(() -> parse(deepest.replace("{}", "{'success':[{}]}"), txn))
        .hasMessageEndingWith("nested too deeply");
  }

  private static Message parse(String singleQuoted, Message prototype)
      throws InvalidProtocolBufferException {
    return body(singleQuoted.replace('\'', '"'), prototype).next().orElseThrow();
  }

  @Test
  void unterminatedNestingIsRejected() {
    JsonBody requests = body("{\"a\":".repeat(100_000), LeaseKeepAliveRequest.getDefaultInstance());
    assertThatThrownBy(requests::next).isInstanceOf(InvalidProtocolBufferException.class);
  }

  private static List<Long> keepAlives(String json) throws InvalidProtocolBufferException {
    JsonBody body = body(json, LeaseKeepAliveRequest.getDefaultInstance());
    List<Long> ids = new ArrayList<>();
    for (Optional<Message> next = body.next(); next.isPresent(); next = body.next()) {
      ids.add(((LeaseKeepAliveRequest) next.get()).getID());
    }
    return ids;
  }

  private static JsonBody body(String json, Message prototype) {
    return new JsonBody(json.getBytes(StandardCharsets.UTF_8), prototype, count -> {});
  }

  @Test
  void longNamesAndLongWideStringsAreRefused() {
    String text = "a".repeat(70_000);
    Map.of(
            "{\"" + text + "\":1}",
            "too long",
            "{\"x\":\"€" + text + "\"}",
            "ASCII",
            "{\"x\":\"" + text + "\\u20ac\",\"y\":1}",
            "ASCII")
        .forEach((json, reason) ->
            assertThatThrownBy(
                    new JsonBody(
                            json.getBytes(StandardCharsets.UTF_8),
                            PutRequest.getDefaultInstance(),
                            count -> {})
                        ::next)
                .hasMessageEndingWith(reason));
  }

  @Test
  void longStringsAreUnescapedLikeShortOnes() throws Exception {
    Message user = AuthUserAddRequest.getDefaultInstance();
    for (String text : List.of("a", "a".repeat(70_000))) {
      String json = "{\"x\":[\"%1$s\",1,\"\"],\"name\":\"%1$s%2$s\",\"password\":\"p\"}";
      assertThat(body(json.formatted(text, "\\\"\\\\\\/\\b\\f\\n\\r\\t\\u004A"), user).next())
          .contains(
              AuthUserAddRequest.newBuilder()
                  .setName(text + "\"\\/\b\f\n\r\tJ")
                  .setPassword("p")
                  .build());
      for (String invalid : List.of("\\x", "\n", "\\u00", "\\u+041", "\\'")) {
        assertThatThrownBy(body(json.formatted(text, invalid), user)::next)
            .hasMessageStartingWith("invalid JSON");
      }
      assertThatThrownBy(body("{\"name\":\"" + text, user)::next)
          .hasMessageStartingWith("invalid JSON");
    }
  }

  @Test
  void longValueIsDecodedWithoutCopies() throws Exception {
    Message put = PutRequest.getDefaultInstance();
    var _ = body("{\"value\":\"AAAA\"}", put).next(); // Loads the classes.
    JsonBody body =
        body("{\"lease\":7,\"value\":\"\\r\\n\\r\\n" + "YWJj".repeat(1_000_000) + "\"}", put);
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    PutRequest request = (PutRequest) body.next().orElseThrow();

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(4_000_000);
    assertThat(request.getValue().toStringUtf8()).isEqualTo("abc".repeat(1_000_000));
  }
}

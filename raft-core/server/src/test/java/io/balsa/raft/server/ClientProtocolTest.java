package io.balsa.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.balsa.raft.Outcome;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.rpc.SessionCodec;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.Rank;
import io.balsa.raft.server.wire.ClientWire.WireOutcome;
import io.balsa.raft.server.wire.ClientWire.WireOutcomes;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.server.wire.ClientWire.WireResponse;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.Transport;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the encoding of the messages between clients and hosts, also across versions. */
final class ClientProtocolTest {
  private static final UnknownFieldSet NEW_FIELD =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private static Request decode(Bytes encoded) {
    return Request.of(Protobuf.decode(WireRequest.parser(), encoded));
  }

  @Test
  void messagesSurvive() {
    Request request = new Request(Kind.LOCAL, "group", 7, Bytes.utf8("query"));
    Outcome<SessionResult<Bytes>> result =
        new Outcome.Committed<>(EntryId.ZERO, new SessionResult.Opened<>(3, SessionLimits.DEFAULT));
    Bytes body =
        Protobuf.encode(WireOutcomes.newBuilder().addOutcomes(SessionCodec.encode(result)));
    Response response =
        new Response(Rank.LEADER, -1, new Outcome.Committed<>(new EntryId(1, 2), body));

    assertThat(decode(request.encode(-1))).isEqualTo(request);
    assertThat(Response.decode(response.encode())).isEqualTo(response);
    assertThat(SessionCodec.decode(Protobuf.decode(WireOutcomes.parser(), body).getOutcomes(0)))
        .isEqualTo(result);
  }

  @Test
  void everyOutcomeSurvives() {
    Stream<Outcome<Bytes>> others = Stream.of(new Outcome.Refused<>(""), new Outcome.Unknown<>());
    Stream.concat(Stream.of(RejectReason.values()).map(Response::<Bytes>rejected), others)
        .map(outcome -> new Response(Rank.ABSENT, 0, outcome))
        .forEach(response -> assertThat(Response.decode(response.encode())).isEqualTo(response));
  }

  @Test
  void everySessionResultSurvives() {
    List<SessionResult<Bytes>> results =
        List.of(
            new SessionResult.Applied<>(Bytes.EMPTY, true),
            new SessionResult.Refused<>(""),
            new SessionResult.Opened<>(1, SessionLimits.DEFAULT),
            new SessionResult.ResultEvicted<>(true),
            new SessionResult.SessionUpdated<>(),
            new SessionResult.Skipped<>(),
            new SessionResult.OutOfOrder<>(),
            new SessionResult.Expired<>(),
            new SessionResult.TooManyPending<>(),
            new SessionResult.InvalidCommand<>());
    assertThat(results).hasSameSizeAs(SessionResult.class.getPermittedSubclasses());
    for (SessionResult<Bytes> result : results) {
      var outcome = new Outcome.Committed<>(EntryId.ZERO, result);
      assertThat(SessionCodec.decode(SessionCodec.encode(outcome))).isEqualTo(outcome);
    }
  }

  @Test
  void outcomesOfANewerHostAreUnknown() {
    var newOutcome = WireResponse.newBuilder().setRankValue(99).setUnknownFields(NEW_FIELD);
    assertThat(Response.decode(Protobuf.encode(newOutcome)))
        .isEqualTo(new Response(Rank.LEADERLESS, 0, new Outcome.Unknown<>()));

    var newReason = WireResponse.newBuilder().setRejectedValue(99);
    assertThat(Response.decode(Protobuf.encode(newReason)).outcome())
        .isInstanceOf(Outcome.Unknown.class);

    WireOutcome newResult = WireOutcome.newBuilder().setUnknownFields(NEW_FIELD).build();
    assertThat(SessionCodec.decode(newResult)).isInstanceOf(Outcome.Unknown.class);
  }

  @Test
  void hostRefusesAnUnknownKindAndIgnoresAnUnknownField(@TempDir Path dir) {
    MemoryNetwork network = new MemoryNetwork();
    try (var _ = MemoryServers.builder("a", "a=a", network, dir).start()) {
      assertThat(send(network, WireRequest.newBuilder().setKindValue(99)))
          .isEqualTo(new Outcome.Refused<>("this host is too old for the request; upgrade it"));
      var extended = WireRequest.newBuilder().setKind(Kind.LOCATE).setUnknownFields(NEW_FIELD);
      assertThat(send(network, extended)).isInstanceOf(Outcome.Committed.class);
    }
  }

  @Test
  void clientCannotNameACaller(@TempDir Path dir) {
    MemoryNetwork network = new MemoryNetwork();
    Bytes inner = SessionStateMachine.withoutSession(Bytes.EMPTY);
    ByteBuffer forged = ByteBuffer.allocate(11 + inner.size());
    inner.writeTo(
        forged.put(inner.slice(0, 5).toByteArray()).put((byte) 8).putInt(1).put((byte) 'x'));
    try (var server = MemoryServers.builder("a", "a=a", network, dir).start()) {
      server.admin().bootstrap();
      server.admin().awaitReady(Duration.ofMinutes(1));
      var request =
          WireRequest.newBuilder()
              .setKind(Kind.PROPOSE)
              .setGroup(GroupNames.LOCKS)
              .setBody(
                  Protobuf.wrap(SessionCodec.encodeCommands(List.of(Bytes.wrap(forged.array())))));
      Bytes outcomes = ((Outcome.Committed<Bytes>) send(network, request)).result();
      assertThat(
              SessionCodec.decode(Protobuf.decode(WireOutcomes.parser(), outcomes).getOutcomes(0)))
          .isEqualTo(new Outcome.Refused<>("only members may propose this command"));
    }
  }

  private static Outcome<Bytes> send(MemoryNetwork network, WireRequest.Builder request) {
    return Response.decode(
            network.dialer().request("a", Protobuf.encode(request), Duration.ofMinutes(1)).join())
        .outcome();
  }

  @Test
  void truncatedMessageIsMalformed() {
    Bytes whole = Protobuf.encode(WireRequest.newBuilder().setBody(ByteString.copyFromUtf8("abc")));
    assertThatThrownBy(() -> decode(whole.slice(0, whole.size() - 1)))
        .hasMessageContaining("malformed");
  }

  @Test
  void decodingSharesThePayloadAndOtherFieldsFitIntoTheReserve() {
    Bytes body = Bytes.wrap(new byte[Request.BODY_BYTES_MAX]);
    EntryId last = new EntryId(Long.MAX_VALUE, Long.MAX_VALUE);
    Bytes request = new Request(Kind.LOCAL, "g".repeat(64), Long.MAX_VALUE, body).encode(-1);
    Bytes response = new Response(Rank.LEADER, -1, new Outcome.Committed<>(last, body)).encode();

    assertThat(Math.max(request.size(), response.size()))
        .isLessThanOrEqualTo(Transport.ClientHandler.BYTES_MAX);
    Bytes result = ((Outcome.Committed<Bytes>) Response.decode(response).outcome()).result();
    assertThat(arrayOf(result) == arrayOf(response)).isTrue();
    assertThat(arrayOf(decode(request).body()) == arrayOf(request)).isTrue();
  }

  private static byte[] arrayOf(Bytes bytes) {
    return bytes.readWith((array, offset, size) -> array);
  }
}

package io.balsa.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.balsa.raft.Outcome;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.Rank;
import io.balsa.raft.server.wire.ClientWire.WireRequest;
import io.balsa.raft.server.wire.ClientWire.WireResponse;
import io.balsa.raft.server.wire.ClientWire.WireSessionResult;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.Transport;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The messages of clients, also between different versions. */
final class ClientProtocolTest {
  private static final UnknownFieldSet NEW_FIELD =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  /** Encodes and decodes each message. Needs only the JDK, Balsa and protobuf. */
  public static final class RoundTrip implements Runnable {
    @Override
    public void run() {
      Request request = new Request(Kind.PROPOSE, -1, GroupId.HOST, 7, Bytes.utf8("command"));
      SessionResult<Long> result = new SessionResult.Applied<>(3, 4L);
      Bytes body = SessionCodec.encode(result, ResultCodec.LONG);
      var committed = new Outcome.Committed<>(new EntryId(1, 2), body);
      Response response = new Response(Rank.LEADER, -1, committed);
      Bytes limits = SessionCodec.encodeLimits(SessionLimits.DEFAULT);
      if (!Request.decode(request.encode()).equals(request)
          || !Response.decode(response.encode()).equals(response)
          || !SessionCodec.decode(body, ResultCodec.LONG).equals(Optional.of(result))
          || !SessionCodec.decodeLimits(limits).equals(SessionLimits.DEFAULT)) {
        throw new AssertionError("a message has changed");
      }
    }
  }

  @Test
  void messagesSurviveWithTheNewestAndTheOldestProtobuf() throws Exception {
    new RoundTrip().run();
    Path oldest;
    try (Stream<Path> jars = Files.list(Path.of("target/oldest-protobuf"))) {
      oldest = jars.findAny().orElseThrow();
    }
    URL[] classPath = {
      oldest.toUri().toURL(), origin(RoundTrip.class), origin(Request.class), origin(Bytes.class)
    };
    try (var loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
      ((Runnable) loader.loadClass(RoundTrip.class.getName()).getConstructor().newInstance()).run();
    }
  }

  private static URL origin(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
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
    List<SessionResult<String>> results =
        List.of(
            new SessionResult.Applied<>(1, ""),
            new SessionResult.Refused<>(2, ""),
            new SessionResult.SessionUpdated<>(3, 0),
            new SessionResult.ResultEvicted<>(4),
            new SessionResult.AlreadyAcknowledged<>(5),
            new SessionResult.Expired<>(6),
            new SessionResult.TooManyPending<>(7),
            new SessionResult.InvalidCommand<>(8));
    assertThat(results).hasSameSizeAs(SessionResult.class.getPermittedSubclasses());
    for (SessionResult<String> result : results) {
      Bytes encoded = SessionCodec.encode(result, ResultCodec.UTF8);
      assertThat(SessionCodec.decode(encoded, ResultCodec.UTF8)).contains(result);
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

    Bytes newResult = Protobuf.encode(WireSessionResult.newBuilder().setUnknownFields(NEW_FIELD));
    Outcome<SessionResult<Long>> outcome =
        Response.map(
            new Outcome.Committed<>(EntryId.ZERO, newResult),
            result -> SessionCodec.decode(result, ResultCodec.LONG));
    assertThat(outcome).isInstanceOf(Outcome.Unknown.class);
  }

  @Test
  void hostRefusesAnUnknownKindAndIgnoresAnUnknownField() {
    try (Transport transport = new MemoryNetwork().transport(NodeId.of("a"))) {
      ClientService service = ClientService.on(transport);
      assertThat(send(service, WireRequest.newBuilder().setKindValue(99)))
          .isEqualTo(new Outcome.Refused<>("this host is too old for the request; upgrade it"));
      var extended = WireRequest.newBuilder().setKind(Kind.LOCATE).setUnknownFields(NEW_FIELD);
      assertThat(send(service, extended)).isInstanceOf(Outcome.Committed.class);
    }
  }

  private static Outcome<Bytes> send(ClientService service, WireRequest.Builder request) {
    return Response.decode(service.handle(Optional.empty(), Protobuf.encode(request)).join())
        .outcome();
  }

  @Test
  void truncatedMessageIsMalformed() {
    Bytes whole = Protobuf.encode(WireRequest.newBuilder().setBody(ByteString.copyFromUtf8("abc")));
    assertThatThrownBy(() -> Request.decode(whole.slice(0, whole.size() - 1)))
        .hasMessageContaining("malformed");
  }

  @Test
  void decodingSharesThePayloadAndOtherFieldsFitIntoTheReserve() {
    Bytes body = Bytes.wrap(new byte[Request.BODY_BYTES_MAX]);
    EntryId last = new EntryId(Long.MAX_VALUE, Long.MAX_VALUE);
    Bytes request = new Request(Kind.LOCAL, -1, GroupId.HOST, Long.MAX_VALUE, body).encode();
    Bytes response = new Response(Rank.LEADER, -1, new Outcome.Committed<>(last, body)).encode();

    assertThat(Math.max(request.size(), response.size()))
        .isLessThanOrEqualTo(Transport.ClientHandler.BYTES_MAX);
    Bytes result = ((Outcome.Committed<Bytes>) Response.decode(response).outcome()).result();
    assertThat(arrayOf(result) == arrayOf(response)).isTrue();
    assertThat(arrayOf(Request.decode(request).body()) == arrayOf(request)).isTrue();
  }

  private static byte[] arrayOf(Bytes bytes) {
    return bytes.readWith((array, offset, size) -> array);
  }
}

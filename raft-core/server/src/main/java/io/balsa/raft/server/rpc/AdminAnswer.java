package io.balsa.raft.server.rpc;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.ProblemRecord;
import io.balsa.raft.server.wire.ClusterWire.WireAnswer;
import java.io.IOException;
import java.net.ConnectException;
import java.util.List;

/**
 * The result of an administrative request other than a report.
 *
 * @param obstacles empty if the request is done
 * @param isFinal whether repeating the request can't help
 * @param mayHaveChanged whether the request may have had an effect, or may still have one
 */
public record AdminAnswer(List<Problem> obstacles, boolean isFinal, boolean mayHaveChanged) {
  public static final AdminAnswer DONE = new AdminAnswer(List.of(), true, true);

  /** Precedes an encoded answer. No text in UTF-8 contains this byte, so it tells answers from the sentences of older hosts. */
  private static final byte MARK = (byte) 0xff;

  /** Nothing has happened, and the request should be repeated. */
  public static AdminAnswer later(Problem obstacle) {
    return new AdminAnswer(List.of(obstacle), false, false);
  }

  /** Something may have happened, and the request should be repeated. */
  public static AdminAnswer unconfirmed(Problem obstacle) {
    return new AdminAnswer(List.of(obstacle), false, true);
  }

  /** Nothing has happened, and the request shouldn't be repeated. */
  public static AdminAnswer refused(List<Problem> problems) {
    return new AdminAnswer(problems, true, false);
  }

  /**
   * Returns the result of a request that got no response.
   *
   * @param failure that of the dialer
   */
  public static AdminAnswer ofFailure(String endpoint, Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    Problem silence =
        Problem.of(Cause.HOST_UNREACHABLE)
            .withEndpoint(endpoint)
            .withDetail(
                cause instanceof IOException
                    ? String.valueOf(cause.getMessage())
                    : cause.toString());
    return cause instanceof ConnectException ? later(silence) : unconfirmed(silence);
  }

  public boolean isDone() {
    return obstacles.isEmpty();
  }

  public boolean has(Cause cause) {
    return obstacles.stream().anyMatch(problem -> problem.cause() == cause);
  }

  /** @param isTyped whether the client can decode an answer. An older one gets the sentences */
  public Outcome<Bytes> encode(boolean isTyped) {
    if (!isTyped) {
      String text = Problem.describe(obstacles);
      return isFinal && !obstacles.isEmpty()
          ? new Outcome.Refused<>(text)
          : new Outcome.Committed<>(EntryId.ZERO, Bytes.utf8(text));
    }
    WireAnswer.Builder wire =
        WireAnswer.newBuilder().setIsFinal(isFinal).setMayHaveChanged(mayHaveChanged);
    obstacles.forEach(problem -> wire.addObstacles(toRecord(problem)));
    byte[] body = wire.build().toByteArray();
    byte[] marked = new byte[1 + body.length];
    marked[0] = MARK;
    System.arraycopy(body, 0, marked, 1, body.length);
    return new Outcome.Committed<>(EntryId.ZERO, Bytes.wrap(marked));
  }

  /** Returns whether a host's response contains an answer, rather than a report or an older host's sentence. */
  public static boolean isEncodedIn(Outcome<Bytes> outcome) {
    return outcome instanceof Outcome.Committed<Bytes> done
        && !done.result().isEmpty()
        && done.result().byteAt(0) == MARK;
  }

  /** Reads the response of the host at this endpoint. An older host doesn't tell whether an unfinished request has had an effect. */
  public static AdminAnswer decode(String endpoint, Outcome<Bytes> outcome) {
    Problem general = Problem.of(Cause.OTHER).withEndpoint(endpoint);
    return switch (outcome) {
      case Outcome.Committed<Bytes> done when isEncodedIn(done) -> decode(done.result());
      case Outcome.Committed<Bytes> done when done.result().isEmpty() -> DONE;
      case Outcome.Committed<Bytes> done ->
          unconfirmed(general.withDetail(endpoint + ": " + done.result().toUtf8()));
      case Outcome.Refused<Bytes> refused -> refused(List.of(general.withDetail(refused.reason())));
      case Outcome.Rejected<Bytes> _ ->
          later(Problem.of(Cause.METADATA_UNAVAILABLE).withDetail(endpoint + " knows none"));
      case Outcome.Unknown<Bytes> _ ->
          unconfirmed(Problem.of(Cause.HOST_STARTING).withEndpoint(endpoint));
    };
  }

  private static AdminAnswer decode(Bytes marked) {
    WireAnswer wire = Protobuf.decode(WireAnswer.parser(), marked.slice(1));
    return new AdminAnswer(
        wire.getObstaclesList().stream().map(AdminAnswer::toProblem).toList(),
        wire.getIsFinal(),
        wire.getMayHaveChanged());
  }

  private static ProblemRecord toRecord(Problem problem) {
    return ProblemRecord.newBuilder()
        .setCause(problem.cause().name())
        .addAllHosts(problem.hosts())
        .setGroup(problem.group().orElse(""))
        .addAllEndpoints(problem.endpoints())
        .setDetail(problem.detail())
        .setSentence(problem.toString())
        .build();
  }

  private static Problem toProblem(ProblemRecord record) {
    Cause cause = Obstacles.causeOf(record.getCause(), Cause.OTHER);
    return Problem.of(cause)
        .withHosts(record.getHostsList())
        .withGroup(record.getGroup())
        .withEndpoints(record.getEndpointsList())
        .withDetail(cause == Cause.OTHER ? record.getSentence() : record.getDetail());
  }
}

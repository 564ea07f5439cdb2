package io.balsa.raft.server.problem;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Obstacles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ProblemTest {
  private static final Problem STOPPED =
      Problem.of(Cause.REPLICA_STOPPED).withHost("n1").withGroup("a");

  @Test
  void eachSentenceHasOnlyKnownPlaceholders() {
    assertThat(Cause.values())
        .allSatisfy(cause -> assertThat(Problem.of(cause).toString()).doesNotContain("{"));
  }

  @Test
  void guideListsEachCause() throws IOException {
    String guide = Files.readString(Path.of("../../docs/library/troubleshooting.md"));

    assertThat(Cause.values()).filteredOn(cause -> !guide.contains("`" + cause + "`")).isEmpty();
  }

  @Test
  void detailStaysText() {
    assertThat(STOPPED.withDetail("{host} $1\n- ready\u001b[2J"))
        .hasToString("the replica of a on n1 has stopped: {host} $1 - ready [2J");
  }

  @Test
  void answerSurvivesTheWire() {
    AdminAnswer answer = AdminAnswer.unconfirmed(STOPPED.withEndpoint("a:1").withDetail("why"));

    assertThat(AdminAnswer.decode("a:1", answer.encode(true))).isEqualTo(answer);
    assertThat(Obstacles.causeOf("OF_A_LATER_RELEASE", Cause.OTHER)).isEqualTo(Cause.OTHER);
  }

  @Test
  void olderClientGetsSentences() {
    assertThat(AdminAnswer.DONE.encode(false)).isEqualTo(text(""));
    assertThat(AdminAnswer.later(STOPPED).encode(false)).isEqualTo(text(STOPPED.toString()));
    assertThat(AdminAnswer.refused(List.of(STOPPED)).encode(false))
        .isEqualTo(new Outcome.Refused<Bytes>(STOPPED.toString()));
  }

  @Test
  void unfinishedRequestToAnOlderHostMayHaveHadAnEffect() {
    assertThat(AdminAnswer.decode("a:1", text("3 groups remain")))
        .returns(true, AdminAnswer::mayHaveChanged)
        .returns(false, AdminAnswer::isFinal)
        .returns(true, answer -> answer.has(Cause.OTHER));
  }

  private static Outcome<Bytes> text(String sentence) {
    return new Outcome.Committed<>(EntryId.ZERO, Bytes.utf8(sentence));
  }
}

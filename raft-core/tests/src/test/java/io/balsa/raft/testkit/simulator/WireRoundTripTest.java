package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.HostIdentity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Codecs with typical bugs, and the properties that the simulator must report for them. */
@Tag("slow")
final class WireRoundTripTest {
  private static final RunScope SCOPE = RunScope.FULL.withFaults(Duration.ofSeconds(10));

  /** A codec whose frames contain an index into a list of messages, and a checksum. */
  private static class Table implements WireCodec {
    private final List<GroupMessage> messages = new ArrayList<>();

    @Override
    public byte[] encode(GroupMessage message) {
      messages.add(message);
      int position = messages.size() - 1;
      return new byte[] {
        (byte) (position >> 16), (byte) (position >> 8), (byte) position, checksum(position)
      };
    }

    @Override
    public Optional<GroupMessage> decode(byte[] frame) {
      int position = (frame[0] & 0xff) << 16 | (frame[1] & 0xff) << 8 | (frame[2] & 0xff);
      return isIntact(frame, position) ? Optional.of(messages.get(position)) : Optional.empty();
    }

    boolean isIntact(byte[] frame, int position) {
      return position < messages.size() && frame[3] == checksum(position);
    }

    private static byte checksum(int position) {
      return (byte) (position * 0x9E3779B9 >>> 24);
    }
  }

  @Test
  void correctCodecDoesNotChangeTheRun() {
    SimOptions<RegisterMap> plain =
        SimOptions.DEFAULT.within(SCOPE.without(List.of("flips"))).withTextHash();
    long carried = 0;
    for (long seed = 1; seed <= 6; seed++) {
      SimReport with = Simulator.run(seed, plain.withWire(Table::new));
      assertThat(with.eventHash()).isEqualTo(Simulator.run(seed, plain).eventHash());
      carried += with.reached().getOrDefault(Coverage.WIRE_CODEC, 0L);
    }
    assertThat(carried).isPositive();
  }

  @Test
  void missingChecksumIsDetected() {
    SimOptions<RegisterMap> options =
        SimOptions.DEFAULT.withWire(() ->
            new Table() {
              @Override
              boolean isIntact(byte[] frame, int position) {
                return position < super.messages.size();
              }
            });
    assertThat(isViolated("DamagedFrameRejected", options)).isTrue();
  }

  @Test
  void droppedFieldIsDetected() {
    SimOptions<RegisterMap> options =
        SimOptions.DEFAULT.withWire(() ->
            new Table() {
              @Override
              public byte[] encode(GroupMessage sent) {
                return super.encode(
                    new GroupMessage(sent.group(), withoutCommit(sent), HostIdentity.NONE));
              }
            });
    assertThat(isViolated("WireRoundTrip", options)).isTrue();
  }

  private static Message withoutCommit(GroupMessage sent) {
    return sent.message() instanceof Message.AppendRequest append
        ? new Message.AppendRequest(
            append.term(), append.prev(), append.prevNonce(), append.entries(), 0)
        : sent.message();
  }

  private static boolean isViolated(String property, SimOptions<?> options) {
    SimulatorSeeds seeds = new SimulatorSeeds(options);
    return LongStream.rangeClosed(1, 20)
        .mapToObj(seed -> seeds.run(seed, SCOPE))
        .flatMap(Optional::stream)
        .anyMatch(finding -> finding.property().equals(property));
  }
}

package io.balsa.raft.testkit.checker;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Long histories like those of the chaos tests: ten clients, and some operations with an unknown outcome. A chaos test
 * records about 20,000 operations ({@code -Dhistory.operations=20000}).
 */
@Tag("slow")
final class LongHistoryTest {
  private static final int OPERATIONS = Integer.getInteger("history.operations", 8_000);

  /**
   * The position from which a violation is planted. It is early, because the checker searches longer for the conflicting
   * operations if more operations precede the violation.
   */
  private static final int VIOLATION_FROM = 600;

  private static final SearchLimits LIMITS = new SearchLimits(Duration.ofMinutes(10), 256 << 20);
  private static final Model MODEL = Model.of(Model.Kind.ETCD_KV);

  private static List<Event> etcd(long seed, int operations, int keys) {
    HistoryGenerator.Shape shape =
        new HistoryGenerator.Shape(operations, 10, 0.01, 0.01, keys, 0, 1);
    return HistoryGenerator.make(SequentialModel.ETCD_KV, shape, new SplittableRandom(seed));
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 100})
  void longValidHistoryIsAccepted(int keys) {
    assertThat(LinearizabilityChecker.check(MODEL, etcd(1, OPERATIONS, keys), LIMITS).word())
        .isEqualTo("valid");
  }

  /** A member that no longer follows the leader answers a read. */
  @Test
  void staleReadIsDetected() {
    List<Event> history = etcd(3, OPERATIONS / 2, 10);
    int at = answeredGet(history, VIOLATION_FROM);
    Map<Object, Object> told = new HashMap<>(SequentialModel.map(history.get(at).value()));
    told.put("rev", (Long) Objects.requireNonNull(told.get("rev")) - 40);
    Verdict verdict = LinearizabilityChecker.check(MODEL, with(history, at, told), LIMITS);
    assertThat(verdict).isInstanceOf(Verdict.Invalid.class);
    Verdict.Invalid invalid = (Verdict.Invalid) verdict;
    assertThat(invalid.prefixEvents()).isEqualTo(at + 1);
    assertThat(invalid.unexplained()).isPresent();
  }

  /** A read misses an acknowledged put. */
  @Test
  void lostWriteIsDetected() {
    List<Event> history = etcd(2, OPERATIONS / 2, 10);
    int at = answeredGet(history, VIOLATION_FROM);
    Map<Object, Object> told = new HashMap<>(SequentialModel.map(history.get(at).value()));
    told.put("value", "never written");
    Verdict verdict = LinearizabilityChecker.check(MODEL, with(history, at, told), LIMITS);
    assertThat(verdict).isInstanceOf(Verdict.Invalid.class);
    assertThat(((Verdict.Invalid) verdict).prefixEvents()).isEqualTo(at + 1);
  }

  @Test
  void exceededLimitsGiveUnknownVerdict() {
    List<Event> history = etcd(1, OPERATIONS / 4, 10);
    assertThat(
            LinearizabilityChecker.check(
                MODEL, history, new SearchLimits(Duration.ofNanos(1), 1 << 30)))
        .isEqualTo(new Verdict.Unknown("time"));
    assertThat(
            LinearizabilityChecker.check(
                MODEL, history, new SearchLimits(Duration.ofMinutes(10), 10_000)))
        .isEqualTo(new Verdict.Unknown("memory"));
  }

  /** Checks 60 operations on each of 30 registers, each key separately. */
  @Test
  void keysCanBeCheckedSeparately() {
    List<Event> history = new ArrayList<>();
    for (int key = 0; key < 30; key++) {
      HistoryGenerator.Shape shape = new HistoryGenerator.Shape(60, 5, 0.01, 0.02, 1, 5, 1);
      for (Event event :
          HistoryGenerator.make(SequentialModel.CAS_REGISTER, shape, new SplittableRandom(key))) {
        List<@Nullable Object> pair = new ArrayList<>();
        pair.add("key" + key);
        pair.add(event.value());
        history.add(
            new Event(
                key * 1_000L + event.process(),
                event.type(),
                event.f(),
                pair,
                event.timeNanos(),
                event.error()));
      }
    }
    Model model = Model.of(Model.Kind.CAS_REGISTER).withKeysCheckedSeparately();
    assertThat(LinearizabilityChecker.check(model, history, LIMITS).word()).isEqualTo("valid");
    history.add(Event.invoke(99_999_998, "read", pair("key7", null)));
    history.add(Event.ok(99_999_998, "read", pair("key7", "never written")));
    Verdict verdict = LinearizabilityChecker.check(model, history, LIMITS);
    assertThat(verdict).isInstanceOf(Verdict.Invalid.class);
    assertThat(((Verdict.Invalid) verdict).key()).contains("\"key7\"");
    assertThat(((Verdict.Invalid) verdict).prefixEvents()).isEqualTo(history.size());
  }

  private static List<@Nullable Object> pair(Object key, @Nullable Object value) {
    List<@Nullable Object> pair = new ArrayList<>();
    pair.add(key);
    pair.add(value);
    return pair;
  }

  private static int answeredGet(List<Event> history, int from) {
    for (int i = from; i < history.size(); i++) {
      Event event = history.get(i);
      if (event.type() == Event.Type.OK && event.f().equals("get")) {
        if (!Event.ABSENT.equals(SequentialModel.map(event.value()).get("value"))) {
          return i;
        }
      }
    }
    throw new AssertionError("the history contains no read of a value");
  }

  private static List<Event> with(List<Event> history, int at, Object told) {
    List<Event> changed = new ArrayList<>(history);
    Event event = history.get(at);
    changed.set(at, Event.ok(event.process(), event.f(), told));
    return changed;
  }
}

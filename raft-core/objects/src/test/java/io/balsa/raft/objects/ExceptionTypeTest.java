package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.InvalidConfigException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

@SuppressWarnings("serial")
final class ExceptionTypeTest {
  static final class Conflict extends Exception {
    long current;

    Conflict(String message) {
      super(message);
    }
  }

  static final class Missing extends IOException {
    final String key;

    Missing(String key) {
      super("no value for " + key);
      this.key = key;
    }
  }

  interface Store {
    void set(long current, String message) throws Conflict;

    void remove(String key) throws Missing;
  }

  record Failing(String save) implements Store, Savable<String> {
    @Override
    public void set(long current, String message) throws Conflict {
      Conflict conflict = new Conflict(message);
      conflict.current = current;
      throw conflict;
    }

    @Override
    public void remove(String key) throws Missing {
      throw new Missing(key);
    }

    @Override
    public void load(String saved) {}
  }

  private final LocalReplica replica =
      new LocalReplica(ReplicatedObject.hosting(Store.class, () -> new Failing("")), 0);
  private final Store store = replica.client(Store.class);

  @Test
  void declaredExceptionKeepsItsMessageAndFields() {
    assertThatThrownBy(() -> store.set(1, "stale"))
        .hasMessage("stale")
        .isInstanceOfSatisfying(Conflict.class, e -> assertThat(e.current).isEqualTo(1));
    assertThatThrownBy(() -> store.remove("a"))
        .hasMessage("no value for a")
        .isInstanceOfSatisfying(Missing.class, e -> assertThat(e.key).isEqualTo("a"));
  }

  interface MovedStore {
    final class Conflict extends Exception {
      final long current;

      Conflict(long current) {
        this.current = current;
      }
    }

    void set(long current, String message) throws Conflict;
  }

  @Test
  void callerReceivesAnExceptionWhoseClassHasMoved() {
    assertThatThrownBy(() -> replica.client(MovedStore.class).set(1, "stale"))
        .isInstanceOfSatisfying(MovedStore.Conflict.class, e -> assertThat(e.current).isEqualTo(1));
  }

  interface ForgetfulStore {
    final class Missing extends Exception {
      Missing(String key) {
        super("no value for " + key);
      }
    }

    void remove(String key) throws Missing;
  }

  @Test
  void exceptionThatBuildsItsMessageFromALostParameterIsRefused() {
    assertThatThrownBy(() -> replica.client(ForgetfulStore.class))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll("ForgetfulStore$Missing", "in a field");
  }

  interface RewordedStore {
    final class Missing extends Exception {
      final String key;

      Missing(String key) {
        super(key + " is absent");
        this.key = key;
      }
    }

    void remove(String key) throws Missing;
  }

  @Test
  void rewordedExceptionIsBuiltFromItsFieldsAndCarriesTheOriginalMessage() {
    assertThatThrownBy(() -> replica.client(RewordedStore.class).remove("a"))
        .isInstanceOf(RewordedStore.Missing.class)
        .hasMessage("a is absent")
        .hasSuppressedException(new ReplicatedCallException("Missing", "no value for a"));
  }

  interface Ambiguous {
    void set() throws Conflict, MovedStore.Conflict;
  }

  @Test
  void exceptionsOfAMethodNeedDifferentSimpleNames() {
    assertThatThrownBy(() -> replica.client(Ambiguous.class))
        .hasMessageContaining("two exceptions named Conflict");
  }

  @Test
  void digestCoversTheFieldsButNotTheMessage() {
    assertThatThrownBy(() -> store.set(1, "stale")).isInstanceOf(Conflict.class);
    assertThatThrownBy(() -> store.set(1, "reworded")).isInstanceOf(Conflict.class);
    assertThatThrownBy(() -> store.set(2, "stale")).isInstanceOf(Conflict.class);

    assertThat(replica.digests.get(0))
        .isEqualTo(replica.digests.get(1))
        .isNotEqualTo(replica.digests.get(2));
  }
}

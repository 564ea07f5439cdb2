package io.balsa.raft.objects;

import com.google.protobuf.ByteString;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Owns an application's object, and saves and loads it as of the finalized version. Confined to the apply thread. */
final class ObjectState {
  /*
   * A snapshot is the finalized version (4 bytes), followed by the encoded state without the fields above this version.
   *
   * Until their finalization, new fields can therefore differ between replicas: one has replayed the whole log with the new
   * code, and another has loaded a snapshot. At the finalizing entry, all replicas load a snapshot of the former version, so
   * the new fields begin with the same values everywhere (decision 98).
   */

  private static final Logger log = LoggerFactory.getLogger(ObjectState.class);

  private final ValueType type;

  /** What the new object has saved; null if it can't save anything yet. */
  private final @Nullable Object initial;

  /** Null after an {@link OutOfMemoryError} in a change. */
  private @Nullable Savable<Object> object;

  private Release release;

  /** Whether the object has the state with which its group begins. */
  private boolean isNew = true;

  /** @throws InvalidConfigException if the state of the object can't be replicated */
  @SuppressWarnings("unchecked") // The codec checks the type of the state.
  ObjectState(Operations<?> operations, Object object, int version) {
    if (!(object instanceof Savable<?> savable)) {
      throw new InvalidConfigException(
          object.getClass()
              + " must implement Savable, so that its state can be saved in snapshots");
    }
    this.object = (Savable<Object>) savable;
    this.type =
        operations.types().of(typeOfState(object.getClass()), "the state of " + operations.name());
    this.initial = trySave(savable);
    this.release = new Release(version, 0);
  }

  private static Type typeOfState(Class<?> type) {
    return Arrays.stream(type.getMethods())
        .filter(method -> method.getName().equals("save") && method.getParameterCount() == 0)
        .filter(method -> !method.isBridge())
        .findFirst()
        .orElseThrow()
        .getGenericReturnType();
  }

  private static @Nullable Object trySave(Savable<?> object) {
    try {
      return object.save();
    } catch (RuntimeException needsACommandFirst) {
      return null;
    }
  }

  Savable<Object> object() {
    if (object == null) {
      throw new IllegalStateException("this replica has stopped, because the heap was exhausted");
    }
    return object;
  }

  /** Makes the present state the group's first one. The source of an import may have been filled with commands. */
  void onAttached() {
    isNew = true;
  }

  Release release() {
    return release;
  }

  /** Runs something that changes the object. If the heap is exhausted, the replica stops, so its memory is freed for the other groups. */
  <V> V apply(Supplier<V> task) {
    isNew = false;
    try {
      return task.get();
    } catch (OutOfMemoryError e) {
      object = null;
      throw e;
    }
  }

  /** Like {@link #apply}, without a result. */
  void change(Runnable task) {
    var unused =
        apply(
            () -> {
              task.run();
              return true;
            });
  }

  Snapshot capture() {
    Object saved;
    try {
      saved = object().save();
    } catch (RuntimeException | OutOfMemoryError | StackOverflowError e) {
      return sink -> {
        throw unstorable(e);
      };
    }
    Release captured = release;
    return sink -> {
      sink.writeInt(captured.finalized());
      SnapshotStreams streams = new SnapshotStreams();
      try {
        var unused = type.requireReadable(saved, captured);
        type.write(saved, captured.finalized(), streams.watch(sink));
      } catch (RuntimeException | OutOfMemoryError | StackOverflowError e) {
        streams.rethrowFailure();
        throw unstorable(e);
      }
    };
  }

  LongSupplier captureDigest(int version) {
    Object saved = object().save();
    return () -> new ValueDigest(type.type(), version, false).of(saved);
  }

  /** Returns the failure that only skips a snapshot. Any other would stop all replicas, also after a restart. */
  private InvalidConfigException unstorable(Throwable cause) {
    var failure = new InvalidConfigException(type.use() + " can't be stored whole");
    failure.initCause(cause);
    return failure;
  }

  /** @throws IllegalArgumentException if the snapshot is intact, but this version can't read it */
  void restore(DataInputStream snapshot) throws IOException {
    release = release.withFinalized(snapshot.readInt());
    SnapshotStreams streams = new SnapshotStreams();
    try {
      load(streams.watch(snapshot), release.finalized());
    } catch (IllegalArgumentException e) {
      streams.rethrowFailure();
      // A checksum at the end may show damage.
      snapshot.transferTo(OutputStream.nullOutputStream());
      throw e;
    }
  }

  private void load(InputStream in, int version) {
    boolean isFilled = !isNew;
    change(
        () -> {
          if (isFilled) {
            empty();
          }
          Object saved = type.read(in);
          object().load(version < release.own() ? withInitialValues(saved, version) : saved);
        });
  }

  /** Drops the present state, so that the heap needn't hold both. */
  private void empty() {
    try {
      initialCopy().ifPresent(object()::load);
    } catch (RuntimeException e) {
      log.debug("{} stays in memory until it is replaced", type.use(), e);
    }
  }

  /** A state that hasn't changed becomes the whole initial one, as on a replica that has never loaded anything. */
  private Object withInitialValues(Object saved, int version) {
    Object first = initialCopy().orElse(null);
    if (first == null) {
      return saved;
    }
    boolean isUnchanged = Values.CALL.asOf(version).difference(first, saved).isEmpty();
    return isUnchanged ? first : InitialValues.fill(saved, first, version);
  }

  private Optional<Object> initialCopy() {
    try {
      return Optional.ofNullable(initial).map(type::copy);
    } catch (IllegalArgumentException e) {
      log.warn("a new object's state can't be stored, so it provides no initial values", e);
      return Optional.empty();
    }
  }

  void onVersionFinalized(int version) {
    int former = release.finalized();
    release = release.withFinalized(Math.max(former, version));
    // A new group keeps its whole initial state. A map holds only arguments, which the gate checks.
    boolean isExempt = (isNew && former == 0) || object instanceof MapState;
    if (version > former
        && !isExempt
        && new TypeGraph(List.of(type.type()), version).mayContainFieldsAbove(former)) {
      change(() -> reload(former));
    }
  }

  private void reload(int former) {
    log.info("reloading {}, whose fields of version {} begin now", type.use(), release.finalized());
    ByteString.Output compressed = ByteString.newOutput();
    Deflater deflater = new Deflater(Deflater.BEST_SPEED);
    try (OutputStream out = new DeflaterOutputStream(compressed, deflater)) {
      type.write(object().save(), former, out);
    } catch (IOException | RuntimeException e) {
      log.error(
          "{} can't be reloaded, so its new fields may differ between the replicas", type.use(), e);
      return;
    } finally {
      deflater.end();
    }
    load(new InflaterInputStream(compressed.toByteString().newInput()), former);
  }

  /**
   * Returns a copy that shares nothing with the object, unless its encoding is larger than the limit.
   *
   * @throws IllegalArgumentException if the state can't be stored whole
   */
  Optional<Object> copyIfAtMost(int bytesMax) {
    Object saved = object().save();
    DataOutputStream counter = new DataOutputStream(OutputStream.nullOutputStream());
    type.write(saved, release.own(), counter);
    return counter.size() <= bytesMax ? Optional.of(type.copy(saved)) : Optional.empty();
  }
}

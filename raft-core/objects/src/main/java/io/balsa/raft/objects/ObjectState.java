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
   * the new fields begin with the same values everywhere (decision 98). They load it into a new object, so that the present one can
   * continue if the application's code fails. Both objects share their immutable parts, and each replica's rehearsal shows that the rest fits.
   */

  private static final Logger log = LoggerFactory.getLogger(ObjectState.class);

  private final Supplier<?> factory;
  private final ValueType type;

  /** The saved state of a newly created object; null if its {@code save} fails before the first command. */
  private final @Nullable Object initial;

  /** The application's object. Null after an {@link OutOfMemoryError} during a change, or if a failed reload has damaged it. */
  private @Nullable Savable<Object> object;

  private Release release;

  /** Whether the object has the state with which its group begins. */
  private boolean isNew = true;

  /** @throws InvalidConfigException if the state of the object can't be replicated */
  @SuppressWarnings("unchecked") // The codec checks the type of the state.
  ObjectState(Operations<?> operations, Supplier<?> factory, int version) {
    Object object = factory.get();
    if (!(object instanceof Savable<?> savable)) {
      throw new InvalidConfigException(
          object.getClass()
              + " must implement Savable, so that its state can be saved in snapshots");
    }
    this.factory = factory;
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
      throw new IllegalStateException(
          "this replica has stopped, because the heap was exhausted or a reload has failed");
    }
    return object;
  }

  /** Marks the present state as the group's initial state, even if commands have built it, as in the source of an import. */
  void onAttached() {
    isNew = true;
  }

  Release release() {
    return release;
  }

  /**
   * Runs a task that changes the object. After an {@link OutOfMemoryError}, the replica stops, so the object is dropped to free
   * its memory for the other groups.
   */
  <V> V apply(Supplier<V> task) {
    isNew = false;
    try {
      return task.get();
    } catch (OutOfMemoryError e) {
      object = null;
      throw e;
    }
  }

  /** Runs a task that changes the object and has no result. Handles a lack of memory like {@link #apply}. */
  void change(Runnable task) {
    var _ =
        apply(() -> {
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
        var _ = type.requireReadable(saved, captured);
        type.write(saved, captured.finalized(), streams.watch(sink));
      } catch (RuntimeException | OutOfMemoryError | StackOverflowError e) {
        streams.rethrowFailure();
        throw unstorable(e);
      }
    };
  }

  LongSupplier captureDigest(int version) {
    Object saved = object().save();
    return () -> digestOf(saved, version);
  }

  private long digestOf(Object saved, int version) {
    return new ValueDigest(type.type(), version, false).of(saved);
  }

  /**
   * Wraps a failure to save the state in the exception for which the node only skips the snapshot. Any other exception would stop
   * all replicas, also after a restart.
   */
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
      // Reads the rest of the snapshot, so that its final checksum can reveal whether damage is the
      // real cause.
      snapshot.transferTo(OutputStream.nullOutputStream());
      throw e;
    }
  }

  private void load(InputStream in, int version) {
    boolean isFilled = !isNew;
    change(() -> {
      if (isFilled) {
        empty();
      }
      object().load(read(in, version));
    });
  }

  private Object read(InputStream in, int version) {
    Object saved = type.read(in);
    return version < release.own() ? withInitialValues(saved, version) : saved;
  }

  /** Loads the initial state to free the present one, so that the heap needn't hold it together with the snapshot's state. */
  private void empty() {
    try {
      initialCopy().ifPresent(object()::load);
    } catch (RuntimeException e) {
      log.debug("{} stays in memory until it is replaced", type.use(), e);
    }
  }

  /**
   * Gives the fields above the version their initial values. If the saved state otherwise equals the initial state, returns the
   * whole initial state, as a replica that has never loaded a snapshot would have it.
   */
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
      OutOfMemory.rethrowIfCauseOf(e);
      log.warn("a new object's state can't be stored, so it provides no initial values", e);
      return Optional.empty();
    }
  }

  void onVersionFinalized(int version) {
    int former = release.finalized();
    release = release.withFinalized(Math.max(former, version));
    if (needsReload(former, version)) {
      log.info("reloading {}, whose fields of version {} begin now", type.use(), version);
      change(() -> reloadOrKeep(former));
    }
  }

  /**
   * Saves and reloads the state now, to test the reload that finalizing the upgrade will need. That has the same effect as a
   * restart from a snapshot.
   */
  void rehearseFinalization() {
    if (needsReload(release.finalized(), release.own())) {
      try {
        reload(release.finalized(), captureDigest(release.finalized()).getAsLong());
      } catch (Exception | Error e) {
        log.error("{} can't be reloaded, so the upgrade can't be finalized", type.use(), e);
        throw new IllegalStateException(type.use() + " can't be reloaded: " + e, e);
      }
    }
  }

  private boolean needsReload(int former, int version) {
    // Two cases need no reload. A new group keeps its whole initial state. A map holds only
    // arguments of commands, whose versions were checked before they were accepted.
    boolean isExempt = (isNew && former == 0) || object instanceof MapState;
    return version > former
        && !isExempt
        && new TypeGraph(List.of(type.type()), version).mayContainFieldsAbove(former);
  }

  /**
   * Rebuilds the object from its saved form when an upgrade is finalized. If the application's code fails, keeps the present
   * object, because all replicas fail alike. A lack of memory affects only this replica, so that error is thrown instead.
   */
  private void reloadOrKeep(int former) {
    try {
      long digest = captureDigest(former).getAsLong();
      try {
        reload(former, digest);
      } catch (OutOfMemoryError e) {
        if (object == null) {
          throw e;
        }
        log.warn("the heap has no room for a copy of {}; dropping the object first", type.use());
        dropAndReload(former, digest);
      }
    } catch (Exception | Error e) {
      OutOfMemory.rethrowIfCauseOf(e);
      if (object == null) {
        throw new IllegalStateException(
            type.use() + " can't be reloaded. Correct the release, or give the host more memory",
            e);
      }
      log.error(
          "{} can't be reloaded, so its new fields keep their present values. Correct save and load before the next restart",
          type.use(),
          e);
    }
  }

  /** Replaces the object with a new one that has loaded its state as of a version. After a failure, the object is unchanged or null. */
  private void reload(int version, long digest) {
    try {
      object = verified(newObject(copyAsOf(version)), version, digest);
    } catch (Exception | Error e) {
      if (!isIntact(version, digest)) {
        object = null; // The factory's objects share their state.
      }
      OutOfMemory.rethrowIfCauseOf(e);
      throw e;
    }
  }

  private Object copyAsOf(int version) {
    return withInitialValues(type.copyAsOf(object().save(), version), version);
  }

  private boolean isIntact(int version, long digest) {
    try {
      return captureDigest(version).getAsLong() == digest;
    } catch (RuntimeException damaged) {
      return false;
    }
  }

  /**
   * Reloads with little memory: compresses the state, drops the object, and loads a new one. This is the last resort if the heap
   * has filled up since the rehearsal: the replica would otherwise stop at this entry after each start.
   */
  private void dropAndReload(int version, long digest) throws IOException {
    try (InputStream in = new InflaterInputStream(compress(version).newInput())) {
      object = null;
      object = verified(newObject(read(in, version)), version, digest);
    }
  }

  private Savable<Object> newObject(Object saved) {
    @SuppressWarnings("unchecked") // The constructor has checked an object of this factory.
    Savable<Object> fresh = (Savable<Object>) factory.get();
    fresh.load(saved);
    return fresh;
  }

  private Savable<Object> verified(Savable<Object> fresh, int version, long digest) {
    if (digestOf(fresh.save(), version) != digest) {
      throw new IllegalStateException("after load, save returns another state than before");
    }
    return fresh;
  }

  private ByteString compress(int version) throws IOException {
    ByteString.Output compressed = ByteString.newOutput();
    Deflater deflater = new Deflater(Deflater.BEST_SPEED);
    try (OutputStream out = new DeflaterOutputStream(compressed, deflater)) {
      type.write(object().save(), version, out);
    } finally {
      deflater.end();
    }
    return compressed.toByteString();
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

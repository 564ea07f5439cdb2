package io.balsa.kv.kept;

import io.balsa.kv.proto.KeyValue;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Since;
import io.balsa.raft.objects.Topic;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** A replicated object of version 2 that stores {@link Sample}s. Recorded logs contain its calls, so it must not change. */
interface Shelf {
  Topic<Sample> ADDED = Topic.of("added", Sample.class);

  /** Returns the sample, and publishes it. */
  Sample add(String name, Sample sample);

  /** Takes values that aren't inside of a record, and returns a time from the log. */
  @Since(2)
  Optional<Instant> note(long number, double fraction, byte[] bytes, Sample.Size size);

  /** Counts the call, and throws a declared exception, a standard one or another one. */
  void fail(int kind) throws SoldOut;

  @Query
  State state();

  record State(
      Map<String, Sample> samples, long failures, @Since(2) SortedMap<Long, String> notes) {}

  final class SoldOut extends Exception {
    private static final long serialVersionUID = 1L;

    final Sample.Point place;
    final long missing;

    SoldOut(Sample.Point place, long missing) {
      super(missing + " are missing");
      this.place = place;
      this.missing = missing;
    }
  }

  final class Content implements Shelf, Savable<State> {
    private final ObjectContext context;
    private Map<String, Sample> samples = new LinkedHashMap<>();
    private long failures;
    private SortedMap<Long, String> notes = new TreeMap<>();

    Content(ObjectContext context) {
      this.context = context;
    }

    @Override
    public Sample add(String name, Sample sample) {
      samples.put(name, sample);
      context.publish(ADDED, name, sample);
      return sample;
    }

    @Override
    public Optional<Instant> note(long number, double fraction, byte[] bytes, Sample.Size size) {
      notes.put(number, fraction + " " + bytes.length + " " + size.name() + " " + context.time());
      return Optional.of(context.time());
    }

    @Override
    public void fail(int kind) throws SoldOut {
      failures++;
      switch (kind) {
        case 0 -> throw new SoldOut(Samples.POINT, failures);
        case 1 -> throw new IllegalStateException("standard");
        default -> throw new ArithmeticException("other");
      }
    }

    @Override
    public State state() {
      return save();
    }

    @Override
    public State save() {
      return new State(new LinkedHashMap<>(samples), failures, new TreeMap<>(notes));
    }

    @Override
    public void load(State saved) {
      samples = new LinkedHashMap<>(saved.samples());
      failures = saved.failures();
      notes = new TreeMap<>(saved.notes());
    }
  }

  /** An object for {@link Codec#protobuf}, whose messages are binary as arguments, and inside of JSON in its state. */
  interface Parcels {
    KeyValue add(KeyValue parcel);

    @Query
    List<KeyValue> all();
  }

  final class Depot implements Parcels, Savable<List<KeyValue>> {
    private List<KeyValue> parcels = new ArrayList<>();

    @Override
    public KeyValue add(KeyValue parcel) {
      parcels.add(parcel);
      return parcel;
    }

    @Override
    public List<KeyValue> all() {
      return save();
    }

    @Override
    public List<KeyValue> save() {
      return List.copyOf(parcels);
    }

    @Override
    public void load(List<KeyValue> saved) {
      parcels = new ArrayList<>(saved);
    }
  }
}

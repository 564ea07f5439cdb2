package io.balsa.examples.config;

import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.session.SessionListener;
import java.util.SortedMap;
import java.util.TreeMap;

/** The state of the configuration service. Only one thread uses it, so it needs no lock. */
public class Settings implements Config, Savable<Settings.State>, SessionListener {
  public record State(long revision, SortedMap<String, Setting> settings) {}

  private final ObjectContext context;
  private long revision;
  private SortedMap<String, Setting> settings = new TreeMap<>();

  public Settings(ObjectContext context) {
    this.context = context;
  }

  @Override
  public long set(String key, String value) {
    change(key, value, 0);
    return revision;
  }

  @Override
  public boolean compareAndSet(String key, long expected, String value) {
    Setting present = settings.get(key);
    if (expected != (present == null ? 0 : present.revision())) {
      return false;
    }
    change(key, value, 0);
    return true;
  }

  @Override
  public void register(String key, String value) {
    change(key, value, context.session());
  }

  @Override
  public void onSessionEnded(long session) {
    for (var entry : new TreeMap<>(settings).entrySet()) {
      if (entry.getValue().owner() == session) {
        change(entry.getKey(), "", 0);
      }
    }
  }

  private void change(String key, String value, long owner) {
    Setting setting = new Setting(value, ++revision, owner);
    settings.compute(key, (same, old) -> value.isEmpty() ? null : setting);
    context.publish(CHANGES, key, setting);
  }

  @Override
  public SortedMap<String, Setting> list(String prefix) {
    return new TreeMap<>(settings.subMap(prefix, prefix + Character.MAX_VALUE));
  }

  @Override
  public State save() {
    return new State(revision, new TreeMap<>(settings)); // another thread writes the copy later
  }

  @Override
  public void load(State saved) {
    revision = saved.revision();
    settings = new TreeMap<>(saved.settings());
  }
}

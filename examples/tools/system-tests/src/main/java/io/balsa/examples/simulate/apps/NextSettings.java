package io.balsa.examples.simulate.apps;

import io.balsa.examples.config.Config;
import io.balsa.examples.config.Settings;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Since;
import io.balsa.raft.session.SessionListener;
import java.util.SortedMap;

/** A second release of the configuration service, whose state has a new field. */
final class NextSettings implements Config, Savable<NextSettings.State>, SessionListener {
  record State(long revision, SortedMap<String, Setting> settings, @Since(1) long sets) {}

  private final Settings former;
  private long sets;

  NextSettings(ObjectContext context) {
    former = new Settings(context);
  }

  @Override
  public long set(String key, String value) {
    sets++;
    return former.set(key, value);
  }

  @Override
  public boolean compareAndSet(String key, long revision, String value) {
    return former.compareAndSet(key, revision, value);
  }

  @Override
  public void register(String key, String value) {
    former.register(key, value);
  }

  @Override
  public SortedMap<String, Setting> list(String prefix) {
    return former.list(prefix);
  }

  @Override
  public void onSessionEnded(long session) {
    former.onSessionEnded(session);
  }

  @Override
  public State save() {
    Settings.State saved = former.save();
    return new State(saved.revision(), saved.settings(), sets);
  }

  @Override
  public void load(State saved) {
    former.load(new Settings.State(saved.revision(), saved.settings()));
    sets = saved.sets();
  }
}

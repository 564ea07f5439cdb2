package io.balsa.examples.config;

import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.Topic;
import java.util.SortedMap;

/** A configuration service: settings that processes read, change and follow. */
public interface Config {
  /** Each new setting, by its key. */
  Topic<Setting> CHANGES = Topic.of("changes", Setting.class);

  /**
   * The value of a key.
   *
   * @param value empty if the key was removed
   * @param revision the number of the change, among those of all keys
   * @param owner the session with which the setting ends, or 0
   */
  record Setting(String value, long revision, long owner) {}

  /** Sets a key, or removes it if the value is empty. Returns the revision. */
  long set(String key, String value);

  /** Sets a key only if it still has this revision. A missing key has the revision 0. */
  boolean compareAndSet(String key, long revision, String value);

  /** Sets a key until the caller's session ends. */
  void register(String key, String value);

  @Query
  SortedMap<String, Setting> list(String prefix);
}

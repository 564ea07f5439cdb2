package io.balsa.examples.config;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.examples.config.Config.Setting;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.Event;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.server.Subscription;
import java.util.SortedMap;
import java.util.function.Consumer;

/** The hosts and clients of the configuration service. */
public final class ConfigService {
  private ConfigService() {}

  public static void host(RaftServer.Builder builder) {
    builder.group("config", ReplicatedObject.hosting(Config.class, Settings::new));
  }

  public static ReplicatedObject<Config> config(RaftService service) {
    return ReplicatedObject.of(service.group("config"), Config.class);
  }

  /** Keeps a key for as long as this process lives, and sets it again if the process was cut off for too long. */
  public static void register(RaftService service, String key, String value) {
    Runnable register = () -> config(service).sync().register(key, value);
    service.group("config").onSessionEnded(register);
    register.run();
  }

  /** Reports the settings with a prefix, and then each of their changes. A subscriber that falls behind gets all settings again. */
  @CanIgnoreReturnValue
  public static Subscription watch(
      RaftService service,
      String prefix,
      Consumer<SortedMap<String, Setting>> onState,
      Consumer<Event<String, Setting>> onChange) {
    return config(service)
        .events(Config.CHANGES)
        .prefix(prefix)
        .follow(config -> config.list(prefix), onState, onChange);
  }
}

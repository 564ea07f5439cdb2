package pinned.library;

import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.session.SessionListener;
import java.util.Map;

/** The code of docs/library/sessions.md. */
final class Sessions {
  interface Registry {
    void register(String address);
  }

  record Owners(Map<String, Long> owners, ObjectContext context) implements Registry, SessionListener {
    public void register(String address) {
      owners.put(address, context.session());
    }

    @Override
    public void onSessionEnded(long session) {
      owners.values().removeIf(owner -> owner == session);
    }
  }

  static void write(ReplicatedMap<String, String> map) {
    map.put("mode", "draining");
    map.put("mode", "stopped").join(); // the value is "stopped", and stays so
    map.put("mode", "stopped").thenCompose(previous -> map.get("mode"));
  }

  static void register(RaftClient client, ReplicatedObject<Registry> registry, String myAddress) {
    Runnable register = () -> registry.sync().register(myAddress);
    client.group("registry").onSessionEnded(register);
    register.run();
  }
}

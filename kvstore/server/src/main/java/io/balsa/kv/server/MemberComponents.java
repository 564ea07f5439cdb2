package io.balsa.kv.server;

import io.balsa.kv.request.Replica;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.RocksStore;
import io.balsa.raft.spi.LogStore;
import java.nio.file.Path;

/** Creates the components of a member. Tests inject faulty components to verify that the test suite detects bugs. */
public interface MemberComponents {
  MemberComponents DEFAULT = new MemberComponents() {};

  /** For data that is deleted with the member: never waits for the disk. */
  MemberComponents TEMPORARY =
      new MemberComponents() {
        @Override
        public LogStore log(Path dir) {
          return MemberLogStore.withoutFlush(dir);
        }
      };

  default LogStore log(Path dir) {
    return MemberLogStore.at(dir);
  }

  default OrderedStore store(Path dir, KvStateConfig config) {
    return RocksStore.open(dir, config.storeSettings());
  }

  default EventSource events(KvStateMachine state) {
    return state.events();
  }

  /** Returns the replica that handles proposals and reads. */
  default Replica replica(Replica node) {
    return node;
  }
}

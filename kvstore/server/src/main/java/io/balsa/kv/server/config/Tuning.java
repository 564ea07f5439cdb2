package io.balsa.kv.server.config;

import io.balsa.kv.auth.AuthConfig;
import io.balsa.kv.lease.LeaseConfig;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.watch.WatchConfig;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.RaftConfig;

/**
 * Changes the settings that have no flag. The simulator makes limits small, so that rare paths become frequent. Each
 * method receives the settings that follow from the flags, and must be a pure function.
 */
public interface Tuning {
  Tuning NONE = new Tuning() {};

  default RaftConfig.Builder raft(RaftConfig.Builder config) {
    return config;
  }

  default KvStateConfig state(KvStateConfig config) {
    return config;
  }

  default RequestRouter.Limits requests(RequestRouter.Limits limits) {
    return limits;
  }

  default WatchConfig watch(WatchConfig config) {
    return config;
  }

  default LeaseConfig leases(LeaseConfig config) {
    return config;
  }

  default AuthConfig auth(AuthConfig config) {
    return config;
  }

  default ArchiverConfig archiver(ArchiverConfig config) {
    return config;
  }

  default ObjectStore objectStore(String url, ObjectStore store) {
    return store;
  }

  default ClientMemory clients(ClientMemory memory) {
    return memory;
  }
}

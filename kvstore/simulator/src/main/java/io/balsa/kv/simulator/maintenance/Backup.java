package io.balsa.kv.simulator.maintenance;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.Role;
import io.balsa.kv.proto.User;
import io.balsa.kv.proto.admin.LimitsRow;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A snapshot that a client has saved.
 *
 * @param revisionMin the revision of the member when it received the request
 * @param accounts the member's users, roles, leases and limits; empty if it applied commands before it responded
 */
record Backup(ByteString file, long revisionMin, Optional<Accounts> accounts) {
  /** The part of a state that the history of keys doesn't contain. */
  record Accounts(
      boolean isAuthEnabled,
      List<User> users,
      List<Role> roles,
      Map<Long, Long> leaseTtls,
      LimitsRow limits) {
    static Accounts of(KvStateMachine state) {
      AuthState auth = state.auth();
      Map<Long, Long> ttls = new TreeMap<>();
      state.leases().all().forEach(lease -> ttls.put(lease.id(), lease.grantedTtlSeconds()));
      return new Accounts(
          auth.enabled(),
          auth.users().values().stream().map(row -> row.getUser()).toList(),
          List.copyOf(auth.roles().values()),
          ttls,
          state.limits().row());
    }
  }
}

package io.balsa.kv.kept;

/** Commands of each kind. In their text, # stands for the number of the round. A round ends with authentication and an alarm on. */
record CommandRound(StoreMember member, int number) {
  void run() {
    changeKeys();
    changeLeases();
    commit(
        """
        role_add { name: 'reader#' }
        role_grant_permission { name: 'reader#' perm { permType: READ key: '#/' range_end: '#0' } }
        role_grant_permission { name: 'reader#' perm { permType: READWRITE key: 'own' } }
        role_grant_permission { name: 'reader#' perm { permType: WRITE key: 'revoked' } }
        role_revoke_permission { role: 'reader#' key: 'revoked' }
        role_add { name: 'deleted' }
        user_add { name: 'user#' options { no_password: true } }
        user_grant_role { user: 'user#' role: 'reader#' }
        user_grant_role { user: 'user#' role: 'deleted' }
        user_revoke_role { name: 'user#' role: 'deleted' }
        role_delete { role: 'deleted' }
        user_add { name: 'deleted' hashedPassword: 'old' }
        user_change_password { name: 'deleted' hashedPassword: 'new' }
        user_delete { name: 'deleted' }
        space_report { member_id: 7 full: true }
        space_report { member_id: 7 }
        auto_alarm { action: ACTIVATE memberID: 8 alarm: CORRUPT }
        member_removed { id: 8 }
        set_limit { rate { client: 'client#' calls_per_second: #00 } }
        set_limit { quota { prefix: 'limited#/' bytes: #000 } }
        upgrade {}
        auth_enable {}
        """);
    commit("put { key: '#/signed' value: 'by root' } " + member.asRoot());
    commit("alarm { action: ACTIVATE memberID: # alarm: NOSPACE } " + member.asRoot());
  }

  private void changeKeys() {
    commit(
        """
        put { key: '#/compacted' value: 'first' }
        put { key: '#/compacted' value: 'second' }
        put { key: '#/compacted' value: 'third' }
        put { key: '#/a\\000\\377' value: 'first' }
        put { key: '#/a\\000\\377' value: 'second' } certificate_name: 'client'
        put { key: '#/empty' }
        put { key: '#/large' value: '%s' }
        put { key: '#/large' value: '%s' }
        put { key: '#/deleted/1' value: 'first' }
        put { key: '#/deleted/2' value: 'first' }
        delete_range { key: '#/deleted/' range_end: '#/deleted0' }
        put { key: '#/deleted/1' value: 'again' }
        put { key: '#/imported' value: 'first' } from_etcd: true
        txn { compare { key: '#/compacted' target: VALUE value: 'third' } \
          success { request_put { key: '#/txn' value: 'success' } } \
          success { request_txn { success { request_delete_range { key: '#/imported' } } } } \
          failure { request_put { key: '#/txn' value: 'failure' } } }
        """
            .formatted("first ".repeat(100), "second ".repeat(300)));
    // Compact only a few revisions, so that most of the history remains, including that of the
    // first round of commands.
    commit("compaction { revision: " + (2 * number) + " }");
    commit("auto_compaction { revision: " + (2 * number + 1) + " }");
  }

  private void changeLeases() {
    long term = member.server.node().status().term();
    long checkpointed = commit("lease_grant { ID: #1 TTL: 1000000 }");
    long expired = commit("lease_grant { ID: #2 TTL: 600 }");
    commit(
        """
        lease_grant { ID: #3 TTL: 600 }
        put { key: '#/leased' value: 'first' lease: #1 }
        put { key: '#/expired' lease: #2 }
        put { key: '#/revoked' lease: #3 }
        lease_expire { term: %1$d leases { id: #2 grant_index: %2$d } }
        lease_revoke { ID: #3 }
        lease_checkpoint { term: %1$d clock_millis: #000 \
          leases { id: #1 grant_index: %3$d deadline_millis: #00000000 } }
        txn { success { request_put { key: '#/lock' lease: #1 } } } ticket_claim { key: '#/lock' lease: #1 id: 1 seen_index: %2$d }
        txn {} ticket_claim { key: '#/lock' lease: #1 id: 2 seen_index: %2$d }
        txn {} ticket_claim { key: '#/lock' lease: #1 id: 3 seen_index: %2$d action: ABORT }
        """
            .formatted(term, expired, checkpointed));
  }

  private long commit(String commands) {
    return member.commit(commands.replace("#", Integer.toString(number)));
  }
}

package io.balsa.kv.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.balsa.kv.api.ApiServices;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.differential.Spelling.Fault;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Adds spellings, faults and the gateway's other routes to the {@link RandomOperations}, deterministically for a seed. */
final class RandomJsonOperations {
  /** The calls that may receive any request: none blocks, creates something that expires, or contains a generated id. */
  private static final Set<Rpc> MUTABLE =
      EnumSet.of(
          Rpc.RANGE,
          Rpc.PUT,
          Rpc.DELETE_RANGE,
          Rpc.TXN,
          Rpc.USER_GET,
          Rpc.USER_GRANT_ROLE,
          Rpc.ROLE_GET,
          Rpc.ROLE_REVOKE_PERMISSION,
          Rpc.MEMBER_PROMOTE,
          Rpc.LEADER);

  /** All routes of etcd except that for watches, which doesn't respond to an invalid request. */
  private static final List<Rpc> ROUTES =
      Arrays.stream(Rpc.values())
          .filter(rpc ->
              !rpc.jsonPaths().isEmpty() && !rpc.service().startsWith("balsa") && rpc != Rpc.WATCH)
          .toList();

  private final RandomFields random;
  private final List<Operation> operations = new ArrayList<>();

  private RandomJsonOperations(long seed) {
    random = new RandomFields(new Random(~seed));
  }

  static List<Operation> random(long seed, int count) {
    RandomJsonOperations all = new RandomJsonOperations(seed);
    for (Operation operation : RandomOperations.random(seed, count)) {
      if (operation.call() == Rpc.RANGE) { // Doesn't delay the revocation of a short lease.
        all.addOtherRoute();
      }
      all.add(operation);
    }
    return all.operations.subList(0, count);
  }

  private void add(Operation operation) {
    boolean isMutated = MUTABLE.contains(operation.call()) && random.oneIn(3);
    add(
        operation,
        isMutated ? random.of(List.of(Fault.VALUES, Fault.VALUES, Fault.SYNTAX)) : Fault.NONE);
  }

  private void add(Operation operation, Fault fault) {
    operations.add(operation.withSpelling(new Spelling(fault, random.below(Integer.MAX_VALUE))));
  }

  private void add(Rpc rpc, String request) {
    add(operation(rpc, request));
  }

  private static Operation operation(Rpc rpc, String text) {
    Message.Builder request = ApiServices.prototypes(rpc.fullName()).request().newBuilderForType();
    try {
      TextFormat.merge(text, request);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
    return new Operation(rpc, request.build());
  }

  private void addOtherRoute() {
    int kind = random.below(100);
    if (kind < 25) {
      add(operation(random.of(ROUTES), ""), Fault.INVALID);
    } else if (kind < 65) {
      addAuth();
    } else if (kind < 72) {
      addMaintenance();
    } else if (kind < 74) {
      addLockAndElection();
    }
  }

  /** Adds a random request of the Auth service. Authentication stays off, because the user root is never created. */
  private void addAuth() {
    String user = random.of(List.of("'u'", "'u'", "'<\u00e4>'", "''"));
    String role = random.of(List.of("'r'", "'r'", "'a/b'", "''"));
    String range =
        random.of(List.of(" key:'a'", " key:'b' range_end:'c'", " key:'b' range_end:'a'", ""));
    switch (random.below(15)) {
      case 0, 1 -> add(Rpc.USER_ADD, "options {no_password:true} name:" + user);
      case 2 -> add(Rpc.USER_GET, "name:" + user);
      case 3 -> add(Rpc.USER_DELETE, "name:" + user);
      case 4 -> add(Rpc.USER_CHANGE_PASSWORD, "hashedPassword:'YQ==' name:" + user);
      case 5 -> add(Rpc.USER_GRANT_ROLE, "user:" + user + " role:" + role);
      case 6 -> add(Rpc.USER_REVOKE_ROLE, "name:" + user + " role:" + role);
      case 7, 8 -> add(Rpc.ROLE_ADD, "name:" + role);
      case 9 -> add(Rpc.ROLE_GET, "role:" + role);
      case 10 -> add(Rpc.ROLE_DELETE, "role:" + role);
      case 11 ->
          add(
              Rpc.ROLE_GRANT_PERMISSION,
              "name:" + role + " perm {permType:" + random.below(3) + range + "}");
      case 12 -> add(Rpc.ROLE_REVOKE_PERMISSION, "role:" + role + range);
      default ->
          add(
              random.of(
                  List.of(
                      Rpc.USER_LIST,
                      Rpc.ROLE_LIST,
                      Rpc.AUTH_STATUS,
                      Rpc.AUTH_ENABLE,
                      Rpc.AUTH_DISABLE,
                      Rpc.AUTHENTICATE)),
              "");
    }
  }

  /** Adds a request whose response doesn't depend on the member's id, URLs or files. */
  private void addMaintenance() {
    switch (random.below(8)) {
      case 0 -> add(Rpc.MEMBER_ADD, "peerURLs:'no URL'");
      case 1 -> add(Rpc.MEMBER_REMOVE, "ID:7");
      case 2 -> add(Rpc.MEMBER_UPDATE, "ID:7 peerURLs:'http://127.0.0.1:1'");
      case 3 -> add(Rpc.MEMBER_PROMOTE, "ID:7");
      case 4 -> add(Rpc.MOVE_LEADER, "targetID:7");
      case 5 -> add(Rpc.HASH_KV, "revision:" + Symbols.newest(1));
      case 6 -> add(Rpc.DOWNGRADE, "version:'no version'");
      default -> add(Rpc.ALARM, "");
    }
  }

  private void addLockAndElection() {
    String leader = "leader {name:'e' key:'e/9' lease:9 rev:";
    add(Rpc.LEASE_GRANT, "ID:9 TTL:36000");
    add(Rpc.LOCK, "name:'l' lease:9");
    add(Rpc.UNLOCK, "key:'l/9'");
    add(Rpc.CAMPAIGN, "name:'e' lease:9 value:'1'");
    add(Rpc.PROCLAIM, leader + Symbols.newest(-random.below(2)) + "} value:'2'");
    add(Rpc.OBSERVE, "name:'e'");
    add(Rpc.RESIGN, leader + Symbols.newest(-1) + "}");
    add(Rpc.LEADER, "name:'e'");
    add(Rpc.LEASE_REVOKE, "ID:9");
  }
}

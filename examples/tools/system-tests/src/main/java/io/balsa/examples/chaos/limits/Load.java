package io.balsa.examples.chaos.limits;

import io.balsa.examples.chaos.client.MemberCalls;
import java.util.function.Function;

/** The kinds of load. Each draws its sizes, and writes only keys that start with {@link #PREFIX}. */
enum Load {
  KEYS(KeyLoads::manyKeys, false),
  VALUES(KeyLoads::largeValues, false),
  OVERWRITES(KeyLoads::overwrites, false),
  TRANSACTIONS(RequestLoads::transactions, true),
  LOGINS(RequestLoads::logins, true),
  JSON(RequestLoads::json, true),
  WATCHES(StreamLoads::watches, true),
  STREAMS(StreamLoads::streams, true),
  CANCELLATIONS(CancellationLoad::run, true),
  LEASES(TableLoads::leases, false),
  ROLES(TableLoads::roles, false),
  TOKENS(TableLoads::tokens, false);

  static final String PREFIX = "/load/";

  /** The size of all data of one load: more than a member's heap. */
  static final int TOTAL_BYTES = 48 << 20;

  /** The size of a key and a value that a member must accept: just below the default of {@code --max-request-bytes}. */
  static final int VALID_BYTES = 1_500_000;

  /** The size of a key that the smallest member must accept: just below 1/256 of its heap. */
  static final int VALID_KEY_BYTES = 120_000;

  /** The largest size of a field that a member may refuse. */
  static final int EXCESSIVE_BYTES = 3 << 20;

  /** The default of {@code --max-txn-ops}. */
  static final int TXN_OPS = 128;

  private final Function<Context, String> steps;
  private final boolean floods;

  /**
   * @param target the healthy member that receives the calls that may be refused
   * @param prefix a prefix for keys that no other load uses
   */
  record Context(Testbed testbed, Draw draw, MemberCalls target, String prefix) {
    Flood flood(int connections) {
      return new Flood(testbed, target, connections);
    }
  }

  Load(Function<Context, String> steps, boolean floods) {
    this.steps = steps;
    this.floods = floods;
  }

  /** Returns whether the load may use up limits that all clients of its target share. */
  boolean floods() {
    return floods;
  }

  /** Runs the load, and returns a summary of the responses. */
  String run(Context context) {
    return steps.apply(context);
  }
}

package io.balsa.kv.state.txn;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.state.mvcc.MvccReader;

/**
 * Validates puts and deletes against the state before the command, with the same result on every member. The server has
 * already rejected most invalid requests. Each method throws a {@link io.balsa.kv.api.KvException} for the first
 * violated rule.
 */
final class WriteValidator {
  private WriteValidator() {}

  /** Validates a put. As in etcd, a missing lease is reported before a missing key. */
  static void check(PutRequest put, MvccReader before) {
    checkFields(put);
    requireLease(put, before);
    requireExistingKey(put, before);
  }

  private static void checkFields(PutRequest put) {
    if (put.getKey().isEmpty()) {
      throw KvError.EMPTY_KEY.exception();
    }
    if (put.getIgnoreValue() && !put.getValue().isEmpty()) {
      throw KvError.VALUE_PROVIDED.exception();
    }
    if (put.getIgnoreLease() && put.getLease() != 0) {
      throw KvError.LEASE_PROVIDED.exception();
    }
  }

  static boolean needsPrev(PutRequest put) {
    return put.getIgnoreValue() || put.getIgnoreLease();
  }

  private static void requireExistingKey(PutRequest put, MvccReader before) {
    if (needsPrev(put) && before.latest(put.getKey()) == null) {
      throw KvError.KEY_NOT_FOUND.exception();
    }
  }

  private static void requireLease(PutRequest put, MvccReader before) {
    if (put.getLease() != 0 && !before.hasLease(put.getLease())) {
      throw KvError.LEASE_NOT_FOUND.exception();
    }
  }

  static void check(DeleteRangeRequest delete) {
    if (delete.getKey().isEmpty()) {
      throw KvError.EMPTY_KEY.exception();
    }
  }
}

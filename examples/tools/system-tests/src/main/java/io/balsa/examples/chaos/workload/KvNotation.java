package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts requests and responses to the history format of the model {@code etcd-kv}. Stateless. */
final class KvNotation {
  private KvNotation() {}

  static String f(KvRequest request) {
    if (request.isSerializable()) {
      return "serializable-get";
    }
    return request.isSingle() ? name(request.txn().getSuccess(0)) : "txn";
  }

  static Map<String, Object> value(KvRequest request) {
    Map<String, Object> value = new LinkedHashMap<>();
    if (request.isSingle()) {
      value.put("key", key(request.txn().getSuccess(0)));
      request.values().forEach(written -> value.put("value", written));
    } else {
      value.put("if", request.txn().getCompareList().stream().map(KvNotation::compare).toList());
      value.put("then", steps(request.txn().getSuccessList(), List.of()));
      value.put("else", steps(request.txn().getFailureList(), List.of()));
    }
    return value;
  }

  static Map<String, Object> value(KvRequest request, TxnResponse response) {
    Map<String, Object> value = value(request);
    List<ResponseOp> results = response.getResponsesList();
    if (!request.isSingle()) {
      boolean succeeded = response.getSucceeded();
      var branch = succeeded ? request.txn().getSuccessList() : request.txn().getFailureList();
      value.put(succeeded ? "then" : "else", steps(branch, results));
      value.put("succeeded", succeeded);
    } else if (results.get(0).hasResponseDeleteRange()) {
      value.put("deleted", results.get(0).getResponseDeleteRange().getDeleted());
    } else if (results.get(0).hasResponseRange()) {
      value.put("value", found(results.get(0)));
      for (KeyValue kv : results.get(0).getResponseRange().getKvsList()) {
        value.put("mod", kv.getModRevision());
        value.put("create", kv.getCreateRevision());
        value.put("version", kv.getVersion());
      }
    }
    value.put("rev", response.getHeader().getRevision());
    return value;
  }

  private static List<Object> compare(Compare compare) {
    String relation =
        switch (compare.getResult()) {
          case NOT_EQUAL -> ":not=";
          case LESS -> ":<";
          case GREATER -> ":>";
          default -> ":=";
        };
    Object operand =
        switch (compare.getTarget()) {
          case MOD -> compare.getModRevision();
          case CREATE -> compare.getCreateRevision();
          case VERSION -> compare.getVersion();
          default -> compare.getValue().toStringUtf8();
        };
    String target = ":" + compare.getTarget().name().toLowerCase(Locale.ROOT);
    return List.of(target, compare.getKey().toStringUtf8(), relation, operand);
  }

  /** @param results empty if the operations haven't run */
  private static List<Object> steps(List<RequestOp> ops, List<ResponseOp> results) {
    List<Object> steps = new ArrayList<>();
    for (RequestOp op : ops) {
      List<@Nullable Object> step = new ArrayList<>(List.of(":" + name(op), key(op)));
      if (op.hasRequestPut()) {
        step.add(op.getRequestPut().getValue().toStringUtf8());
      } else if (op.hasRequestRange()) {
        step.add(results.isEmpty() ? null : found(results.get(steps.size())));
      }
      steps.add(step);
    }
    return steps;
  }

  private static String name(RequestOp op) {
    return op.hasRequestPut() ? "put" : op.hasRequestRange() ? "get" : "delete";
  }

  private static String key(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_PUT -> op.getRequestPut().getKey().toStringUtf8();
      case REQUEST_RANGE -> op.getRequestRange().getKey().toStringUtf8();
      default -> op.getRequestDeleteRange().getKey().toStringUtf8();
    };
  }

  private static String found(ResponseOp result) {
    List<KeyValue> kvs = result.getResponseRange().getKvsList();
    return kvs.isEmpty() ? ":absent" : kvs.get(0).getValue().toStringUtf8();
  }
}

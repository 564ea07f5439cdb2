package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.RangeRequest;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Rejects most calls while this member is a learner, because a learner's state may lag far behind. Thread-safe. */
public final class LearnerInterceptor implements ServerInterceptor {
  private static final Set<String> ALLOWED_METHODS =
      Set.of(
          "etcdserverpb.Maintenance/Status",
          "etcdserverpb.Maintenance/Snapshot",
          "balsa.kv.Admin/ClusterStatus",
          "balsa.kv.Admin/ListKeys",
          "balsa.kv.Admin/KeyHistory",
          "grpc.health.v1.Health/Check",
          "grpc.health.v1.Health/Watch",
          "grpc.health.v1.Health/List",
          "grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
          "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo");
  private static final String RANGE = "etcdserverpb.KV/Range";

  private final BooleanSupplier isLearner;

  public LearnerInterceptor(BooleanSupplier isLearner) {
    this.isLearner = isLearner;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    if (!isLearner.getAsBoolean() || ALLOWED_METHODS.contains(method)) {
      return next.startCall(call, headers);
    }
    if (method.equals(RANGE)) {
      return new CheckingListener<>(
          call, LearnerInterceptor::requireSerializable, next.startCall(call, headers));
    }
    call.close(GrpcErrors.of(KvError.NOT_SUPPORTED_FOR_LEARNER).getStatus(), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private static void requireSerializable(Object request) {
    if (request instanceof RangeRequest range && !range.getSerializable()) {
      throw KvError.NOT_SUPPORTED_FOR_LEARNER.exception();
    }
  }
}

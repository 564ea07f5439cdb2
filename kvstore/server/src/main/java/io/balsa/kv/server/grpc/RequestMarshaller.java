package io.balsa.kv.server.grpc;

import com.google.common.base.Throwables;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.rpc.CallException;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import java.io.InputStream;

/**
 * Parses requests, and returns a {@link CallException} with etcd's code for a malformed one. gRPC would treat a thrown
 * exception as a bug of the server: it would log a stack trace and respond with UNKNOWN.
 */
record RequestMarshaller(Marshaller<?> generated) implements Marshaller<Object> {
  @Override
  public Object parse(InputStream stream) {
    try {
      return generated.parse(stream);
    } catch (RuntimeException e) {
      Status status = Status.fromThrowable(e);
      // The size of a compressed message is known only now.
      return status.getCode() == Status.Code.RESOURCE_EXHAUSTED
          ? new CallException(Code.RESOURCE_EXHAUSTED, String.valueOf(status.getDescription()))
          : new CallException(
              Code.INTERNAL,
              "grpc: error unmarshalling request: " + Throwables.getRootCause(e).getMessage());
    }
  }

  @Override
  public InputStream stream(Object request) {
    throw new UnsupportedOperationException("a server can't send requests");
  }
}

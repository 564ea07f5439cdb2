#!/usr/bin/env bash
# In gRPC-Java 1.85.1, ClientCall.start can throw if another thread has called ManagedChannel.enterIdle.
#
# Expected: a channel is thread-safe, a call wakes an idle channel, and failures reach the call's listener as a Status.
# But a call that is created at the moment of enterIdle is unusable. Seen, in a few of many calls:
#   java.lang.IllegalStateException: Resolution is pending
# The listener isn't called, so the caller can create the call again. This is a race, and needs two cores.
set -euo pipefail
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

cat >pom.xml <<'EOF'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-inprocess</artifactId><version>1.85.1</version></dependency>
  </dependencies>
</project>
EOF
cat >Idle.java <<'EOF'
import io.grpc.*;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.io.InputStream;

class Idle implements MethodDescriptor.Marshaller<InputStream> {
  public InputStream stream(InputStream message) { return message; }
  public InputStream parse(InputStream message) { return message; }

  public static void main(String[] args) {
    var channel = InProcessChannelBuilder.forName("absent").directExecutor().build();
    var method = MethodDescriptor.newBuilder(new Idle(), new Idle())
        .setType(MethodDescriptor.MethodType.UNARY).setFullMethodName("Store/Get").build();
    Runnable client = () -> {
      for (int calls = 0; calls < 1_000_000; calls++) {
        var closed = new java.util.concurrent.CompletableFuture<Status>();
        try {
          channel.newCall(method, CallOptions.DEFAULT).start(new ClientCall.Listener<>() {
            public void onClose(Status status, Metadata trailers) { closed.complete(status); }
          }, new Metadata());
        } catch (IllegalStateException e) {
          System.out.println("after " + calls + " calls of this thread: " + e);
          System.exit("Resolution is pending".equals(e.getMessage()) ? 0 : 1);
        }
        closed.join();
        if (calls % 4 == 0) channel.enterIdle();
      }
      System.exit(1);
    };
    for (int i = 0; i < 4; i++) new Thread(client).start();
  }
}
EOF
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
if java -XX:TieredStopAtLevel=1 -cp 'lib/*' Idle.java; then
  echo "as described: start has thrown"
else
  echo "changed: no call has thrown this exception"
  exit 1
fi

package io.balsa.kv.differential;

import com.google.protobuf.Message;
import io.balsa.kv.api.ApiServices;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.WatchCancelRequest;
import io.balsa.kv.proto.WatchRequest;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A connection to one server. Sends operations, and replaces server-specific ids in the responses with {@link Symbols}. Not
 * thread-safe.
 */
final class Client implements AutoCloseable {
  static final int STREAMS = 2;

  private final Transport transport;
  private final Object signal;

  /** The lease ids that the server generated, by symbol, and the reverse. Guarded by {@link #signal}. */
  private final Map<Long, Long> generatedIds = new HashMap<>();

  private final Map<Long, Long> symbols = new HashMap<>();

  private final List<WatchTranscript> transcripts = new ArrayList<>();
  private final List<Transport.WatchStream> streams = new ArrayList<>();

  /** @param signal notified of every watch response */
  Client(Transport transport, Object signal) {
    this.signal = signal;
    this.transport = transport;
    openStreams();
  }

  /** Closes all watch streams and opens new ones. */
  void openStreams() {
    streams.forEach(Transport.WatchStream::close);
    streams.clear();
    transcripts.clear();
    for (int i = 0; i < STREAMS; i++) {
      WatchTranscript transcript = new WatchTranscript(this::withSymbols, signal);
      transcripts.add(transcript);
      streams.add(transport.watch(transcript));
    }
  }

  /** Sends a request of any call except WATCH. Returns the result. */
  CallResult execute(Operation operation, long newest, long compacted) {
    Message request = resolve(operation.request(), newest, compacted);
    long symbol = 0;
    if (operation.call() == Rpc.LEASE_GRANT) {
      symbol = ((io.balsa.kv.proto.LeaseGrantRequest) request).getID();
      if (Symbols.isGeneratedLease(symbol)) {
        request = ((io.balsa.kv.proto.LeaseGrantRequest) request).toBuilder().setID(0).build();
      }
    }
    try {
      Message response = transport.call(operation.withRequest(request));
      if (Symbols.isGeneratedLease(symbol)) {
        remember(symbol, ((LeaseGrantResponse) response).getID());
      }
      return CallResult.of(withSymbols(response));
    } catch (StatusRuntimeException e) {
      return CallResult.of(
          e.getStatus(), ApiServices.prototypes(operation.call().fullName()).response());
    }
  }

  /** Sends a request on a watch stream. */
  void watch(Operation operation, long newest, long compacted) {
    streams
        .get(operation.stream())
        .send(operation.withRequest(resolve(operation.request(), newest, compacted)));
  }

  void cancelWatch(int stream, long id) {
    WatchRequest cancel =
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build();
    streams.get(stream).send(new Operation(Rpc.WATCH, cancel, stream));
  }

  WatchTranscript transcript(int stream) {
    return transcripts.get(stream);
  }

  private Message resolve(Message request, long newest, long compacted) {
    synchronized (signal) {
      return Symbols.resolve(request, newest, compacted, generatedIds);
    }
  }

  private Message withSymbols(Message message) {
    synchronized (signal) {
      return symbols.isEmpty() ? message : Symbols.map(message, id -> symbols.getOrDefault(id, id));
    }
  }

  private void remember(long symbol, long id) {
    synchronized (signal) {
      generatedIds.put(symbol, id);
      symbols.put(id, symbol);
    }
  }

  @Override
  public void close() {
    streams.forEach(Transport.WatchStream::close);
    transport.close();
  }
}

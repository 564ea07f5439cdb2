package io.balsa.kv.admin;

import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.admin.DiagnosticsRequest;
import io.balsa.kv.proto.admin.DiagnosticsRequest.Part;
import io.balsa.kv.proto.admin.DiagnosticsResponse;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.DiagnosticLane;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Serves the parts of a bug report, and fetches those of other members. Thread-safe; never blocks. */
public final class Diagnostics implements Feature {
  /** The maximum length of a part. Even with three bytes per character, it then fits into a response between members. */
  private static final int CHARS_MAX = 320 << 10;

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final MemberContext context;
  private final PeerCalls peers;
  private final DiagnosticLane lane;

  /**
   * A separate lane for the metrics. Reading them can block on a hung disk, and must not delay the thread dump, which matters
   * most at that time.
   */
  private final DiagnosticLane metricsLane;

  private volatile Source source =
      part -> {
        throw new IllegalStateException("the member is starting");
      };

  /** Describes this member's process. */
  public interface Source {
    /**
     * Returns the text of one part of a bug report. May block. The message of an exception tells the operator why the part is
     * missing.
     */
    String read(Part part) throws Exception;
  }

  public Diagnostics(MemberContext context, PeerCalls peers) {
    this.context = context;
    this.peers = peers;
    this.lane = new DiagnosticLane(context.runtime(), "kv-bundle");
    this.metricsLane = new DiagnosticLane(context.runtime(), "kv-bundle-metrics");
  }

  public void readFrom(Source process) {
    source = process;
  }

  @Override
  public void serve(Handlers handlers) {
    handlers.<DiagnosticsRequest>unary(
        Rpc.DIAGNOSTICS, (request, call) -> fetch(request, call.caller()));
  }

  @Override
  public void start() {
    peers.serve(
        PeerMethod.DIAGNOSTICS,
        (request, caller) -> {
          context.requireRoot(caller); // The forwarding member's users and roles may be stale.
          return own(request.getPart());
        });
  }

  private CompletableFuture<DiagnosticsResponse> fetch(
      DiagnosticsRequest request, @Nullable Caller caller) {
    if (request.getMember() == 0 || request.getMember() == context.self().value()) {
      return own(request.getPart());
    }
    return peers
        .call(
            new MemberId(request.getMember()).toNodeId(),
            PeerMethod.DIAGNOSTICS,
            request,
            caller,
            TIMEOUT)
        .exceptionally(Diagnostics::missing);
  }

  private CompletableFuture<DiagnosticsResponse> own(Part part) {
    return (part == Part.METRICS ? metricsLane : lane).run(() -> read(part));
  }

  private DiagnosticsResponse read(Part part) {
    try {
      String text = source.read(part);
      return text.length() <= CHARS_MAX
          ? DiagnosticsResponse.newBuilder().setText(text).build()
          : DiagnosticsResponse.newBuilder()
              .setText(text.substring(0, text.lastIndexOf('\n', CHARS_MAX) + 1))
              .setError("truncated after " + CHARS_MAX + " characters")
              .build();
    } catch (Exception e) {
      return missing(e);
    }
  }

  private static DiagnosticsResponse missing(Throwable failure) {
    return DiagnosticsResponse.newBuilder()
        .setError(String.valueOf(KvException.unwrap(failure).getMessage()))
        .build();
  }
}

package io.balsa.kv.http;

import io.balsa.kv.metrics.MemberMetrics;
import io.balsa.kv.request.DiagnosticLane;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.MetricNameFilter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code /metrics} in the format that the request's Accept header selects. The parameter {@code name[]} selects metrics.
 * Runs on a separate serial executor, because some metrics require blocking system calls.
 */
public final class MetricsEndpoint implements HttpHandler {
  private static final Logger log = LoggerFactory.getLogger(MetricsEndpoint.class);

  private final ExpositionFormats formats = ExpositionFormats.init();
  private final MemberMetrics metrics;
  private final DiagnosticLane lane;

  public MetricsEndpoint(MemberMetrics metrics, DiagnosticLane lane) {
    this.metrics = metrics;
    this.lane = lane;
  }

  @Override
  public void handle(HttpExchange exchange) {
    var _ =
        lane.run(() -> scrape(exchange))
            .exceptionally(failure ->
                HttpReply.text(
                    HttpResponseStatus.SERVICE_UNAVAILABLE, HealthEndpoint.reason(failure) + "\n"))
            .thenAccept(exchange::respond);
  }

  private HttpReply scrape(HttpExchange exchange) {
    ByteBuf body = exchange.alloc().buffer();
    try (ByteBufOutputStream out = new ByteBufOutputStream(body)) {
      ExpositionFormatWriter format = formatFor(exchange.headers().get(HttpHeaderNames.ACCEPT));
      format.write(out, collect(exchange.parameters().getOrDefault("name[]", List.of())));
      if (format instanceof PrometheusTextFormatWriter) {
        removeZeroFractions(body);
      }
      return new HttpReply(HttpResponseStatus.OK, format.getContentType(), body);
    } catch (IOException | RuntimeException | LinkageError e) {
      body.release();
      log.error("can't collect metrics", e);
      return HttpReply.text(HttpResponseStatus.INTERNAL_SERVER_ERROR, "internal error\n");
    }
  }

  /**
   * Returns the format that the Accept header prefers, or else text. Prometheus can prefer its protobuf format, whose library
   * isn't included, but by default also accepts text. The Java client 1.10.0 then still selects its protobuf writer, which would throw.
   */
  private ExpositionFormatWriter formatFor(@Nullable String accepted) {
    ExpositionFormatWriter preferred = formats.findWriter(accepted);
    return preferred.isAvailable() ? preferred : formats.getPrometheusTextFormatWriter();
  }

  /** Changes values such as {@code 1.0} to {@code 1}, as in etcd, because scripts parse them as whole numbers. */
  private static void removeZeroFractions(ByteBuf text) {
    int end = text.writerIndex();
    int to = text.readerIndex();
    for (int from = to; from < end; from++) {
      boolean isFraction =
          from + 2 < end
              && text.getByte(from) == '.'
              && text.getByte(from + 1) == '0'
              && text.getByte(from + 2) == '\n';
      if (isFraction) {
        from++;
      } else {
        text.setByte(to++, text.getByte(from));
      }
    }
    text.writerIndex(to);
  }

  private MetricSnapshots collect(List<String> names) {
    PrometheusRegistry registry = metrics.registry();
    return names.isEmpty()
        ? registry.scrape()
        : registry.scrape(MetricNameFilter.builder().nameMustBeEqualTo(names).build());
  }
}

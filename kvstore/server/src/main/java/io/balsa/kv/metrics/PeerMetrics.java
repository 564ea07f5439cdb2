package io.balsa.kv.metrics;

import io.balsa.kv.model.MemberId;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.PeerStats;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.util.List;
import java.util.function.ToLongFunction;

/** Metrics of the connections to the other members, labelled with their ids. Thread-safe. */
public final class PeerMetrics {
  private static final double FIRST_BUCKET_SECONDS = 0.0001;
  private static final int BUCKETS = 16;
  private static final double NANOS_PER_SECOND = 1e9;

  private final NettyTransport transport;
  private final Histogram roundTrips;

  public PeerMetrics(NettyTransport transport, MemberId self, PrometheusRegistry registry) {
    this.transport = transport;
    roundTrips =
        Histogram.builder()
            .name("etcd_network_peer_round_trip_time_seconds")
            .help("Time from a probe of another member until its response.")
            .labelNames("To")
            .classicOnly()
            .withoutExemplars()
            .classicExponentialUpperBounds(FIRST_BUCKET_SECONDS, 2, BUCKETS)
            .register(registry);
    counter(
        "etcd_network_peer_sent_bytes_total",
        "Bytes sent to a member, uncompressed.",
        "To",
        transport,
        PeerStats::bytesSent,
        registry);
    counter(
        "etcd_network_peer_received_bytes_total",
        "Bytes received from a member, uncompressed.",
        "From",
        transport,
        PeerStats::bytesReceived,
        registry);
    counter(
        "etcd_network_peer_sent_failures_total",
        "Messages to a member that were dropped, for example because there was no connection.",
        "To",
        transport,
        PeerStats::messagesDropped,
        registry);
    GaugeWithCallback.builder()
        .name("etcd_network_active_peers")
        .help("Whether this member is connected to another member.")
        .labelNames("Local", "Remote")
        .callback(gauge ->
            transport
                .stats()
                .peers()
                .keySet()
                .forEach(peer ->
                    gauge.call(
                        transport.isConnected(peer) ? 1 : 0,
                        self.toString(),
                        MemberId.of(peer).toString())))
        .register(registry);
  }

  private static void counter(
      String name,
      String help,
      String label,
      NettyTransport transport,
      ToLongFunction<PeerStats> value,
      PrometheusRegistry registry) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(label)
        .callback(counter ->
            transport
                .stats()
                .peers()
                .forEach((peer, stats) ->
                    counter.call(value.applyAsLong(stats), MemberId.of(peer).toString())))
        .register(registry);
  }

  /** Records a round trip. Also drops the series of removed members, which would otherwise pile up. */
  public void onRoundTrip(MemberId peer, Duration time) {
    List<String> peers =
        transport.stats().peers().keySet().stream().map(id -> MemberId.of(id).toString()).toList();
    roundTrips.removeIf(labels -> !peers.containsAll(labels));
    roundTrips.labelValues(peer.toString()).observe(time.toNanos() / NANOS_PER_SECOND);
  }
}

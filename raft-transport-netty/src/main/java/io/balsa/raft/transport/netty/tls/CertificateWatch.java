package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.Internal;
import io.balsa.raft.transport.netty.tls.PathRules.Role;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.math.BigInteger;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Closes a connection when the certificate of its other host is revoked, loses its CA or, if that host is a client, expires.
 * Expiry doesn't end a connection between hosts: their certificates often expire together, and the cluster would stop. Add this
 * handler directly after the TLS handler. Runs on the connection's event loop.
 */
@Internal
@SuppressWarnings("exports") // Only callers that use Netty themselves have a pipeline.
public final class CertificateWatch extends ChannelInboundHandlerAdapter {
  /** Checks are aligned to multiples of this time, so that many idle connections share their wake-ups. */
  private static final long GRID_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The time for the calls in flight, if the connection's protocol can close gracefully. */
  private static final long GRACE_MILLIS = 1000;

  /** A missing path must be seen so often in a row that the files were read twice, because one may have been half written. */
  private static final int REFUSALS_MIN = 4;

  private final ReloadingTls tls;
  private final Role role;
  private boolean endsAtExpiry;
  private @Nullable Future<?> timer;
  private Instant acceptedAt;

  /** The verifier that has last accepted the certificate's path. */
  private CertificateVerifier acceptedBy;

  /** The serial numbers of the presented certificates; empty before the first check. */
  private List<BigInteger> serials = List.of();

  /** The next expiry of a certificate that may be on the path. */
  private Instant nextExpiry = Instant.MAX;

  private int refusals;

  private CertificateWatch(ReloadingTls tls, Role role, CertificateVerifier verifier) {
    this.tls = tls;
    this.role = role;
    this.acceptedBy = verifier;
    this.acceptedAt = verifier.now();
  }

  /**
   * Returns the handler for a new connection; empty if certificates aren't verified, or the application manages its own contexts.
   * Call it before asking for the connection's context, so that it misses no change of the files.
   */
  public static Optional<CertificateWatch> of(TlsContexts contexts, boolean isInbound) {
    Role role = isInbound ? Role.CLIENT : Role.SERVER;
    return contexts instanceof ReloadingTls tls && tls.verifies(role)
        ? Optional.of(new CertificateWatch(tls, role, tls.verifier()))
        : Optional.empty();
  }

  /** Declares the other host a client, whose access ends when its certificate expires. */
  public CertificateWatch endAtExpiry() {
    endsAtExpiry = true;
    return this;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake
        && handshake.isSuccess()
        && timer == null) {
      acceptedAt = acceptedBy.now();
      long period = Math.max(1, tls.reloadInterval().toNanos() / 2 / GRID_NANOS) * GRID_NANOS;
      Future<?> checks =
          context
              .executor()
              .scheduleAtFixedRate(
                  () -> check(context),
                  period - Math.floorMod(System.nanoTime(), GRID_NANOS),
                  period,
                  TimeUnit.NANOSECONDS);
      context.channel().closeFuture().addListener(closed -> checks.cancel(false));
      timer = checks;
    }
    context.fireUserEventTriggered(event);
  }

  private void check(ChannelHandlerContext context) {
    CertificateVerifier verifier = tls.verifier();
    try {
      if (serials.isEmpty()) {
        List<ParsedCertificate> chain = chain(context);
        serials = chain.stream().map(part -> part.fields().getSerialNumber()).toList();
        nextExpiry = acceptedBy.nextExpiry(chain, acceptedAt);
      }
      if (serials.stream().anyMatch(verifier::isRevoked)) {
        close(
            context,
            CertificateNames.describe(chain(context).getFirst().fields()) + " was revoked");
      } else if (!verifier.hasAuthoritiesOf(acceptedBy)
          || (endsAtExpiry && verifier.now().isAfter(nextExpiry))) {
        checkPath(verifier, chain(context));
      } else {
        refusals = 0;
      }
    } catch (CertificateException | SSLPeerUnverifiedException refusal) {
      if (++refusals >= REFUSALS_MIN) {
        close(context, String.valueOf(refusal.getMessage()));
      }
    }
  }

  private void checkPath(CertificateVerifier verifier, List<ParsedCertificate> chain)
      throws CertificateException {
    Instant now = verifier.now();
    try {
      verifier.checkPath(chain, role, now);
      acceptedAt = now;
    } catch (CertificateException refusal) {
      if (endsAtExpiry) {
        throw refusal;
      }
      verifier.checkPath(chain, role, acceptedAt);
    }
    acceptedBy = verifier;
    nextExpiry = verifier.nextExpiry(chain, now);
    refusals = 0;
  }

  private static List<ParsedCertificate> chain(ChannelHandlerContext context)
      throws CertificateException, SSLPeerUnverifiedException {
    List<ParsedCertificate> chain = new ArrayList<>();
    SslHandler handler = context.pipeline().get(SslHandler.class);
    for (Certificate certificate : handler.engine().getSession().getPeerCertificates()) {
      chain.add(ParsedCertificate.of(certificate));
    }
    return chain;
  }

  private void close(ChannelHandlerContext context, String reason) {
    if (timer != null) {
      timer.cancel(false);
    }
    tls.onDisconnected(context.channel().remoteAddress(), reason);
    // The channel's close passes the protocol's handlers, which may wait for open streams. The
    // context's doesn't.
    var _ = context.channel().close();
    Runnable force =
        () -> {
          var _ = context.close();
        };
    var _ = context.executor().schedule(force, GRACE_MILLIS, TimeUnit.MILLISECONDS);
  }
}

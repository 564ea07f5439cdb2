package io.balsa.kv.members;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.members.Replacement;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerNetwork;
import io.balsa.raft.model.HostIdentity;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's part of a self-repair. A request alone proves nothing, because it may come from a copy of the member's
 * directory on another host. The leader therefore checks twice, two election timeouts apart, that the old member isn't
 * connected, and that the process at one of its peer URLs confirms the request. Thread-safe; no method blocks.
 */
public final class MemberReplacer {
  private static final Logger log = LoggerFactory.getLogger(MemberReplacer.class);
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(2);

  private final MemberContext context;
  private final ClusterMembers members;
  private final MemberChanger changer;
  private final PeerNetwork network;

  MemberReplacer(
      MemberContext context, ClusterMembers members, MemberChanger changer, PeerNetwork network) {
    this.context = context;
    this.members = members;
    this.changer = changer;
    this.network = network;
  }

  /** Returns the time between the two checks. */
  public static Duration observationTime(Duration electionTimeout) {
    return electionTimeout.multipliedBy(2);
  }

  /** Completes when the replacement is committed. A failure's message tells the requester why it isn't. Idempotent. */
  CompletableFuture<Void> replace(Replacement request) {
    MemberId old = new MemberId(request.getOldId());
    MemberId replacement = new MemberId(request.getNewId());
    if (members.committed().wasRemoved(old) && members.member(replacement).isPresent()) {
      // Only the process at the new member's URL may finish an interrupted repair.
      return CompletableFuture.completedFuture(replacement)
          .thenCompose(id -> check(request, id))
          .thenAccept(urls -> {});
    }

    return CompletableFuture.completedFuture(old)
        .thenCompose(id -> check(request, id))
        .thenCompose(passed -> context.router().pause(observationTime(context.electionTimeout())))
        .thenCompose(paused -> check(request, old))
        .thenCompose(
            checked ->
                changer.change(
                    rules -> {
                      requireGone(old, checked);
                      return Optional.of(rules.replace(old, replacement));
                    }))
        .thenRun(
            () -> log.warn("replaced member {}, whose data is damaged, by {}", old, replacement));
  }

  /** Returns the URLs at one of which the request was confirmed. */
  private CompletableFuture<List<String>> check(Replacement request, MemberId member) {
    if (request.getClusterId() != context.clusterId()) {
      throw new IllegalArgumentException(
          "this member belongs to cluster " + Long.toHexString(context.clusterId()));
    }
    long own = context.node().identity().cluster();
    if (HostIdentity.areForeign(request.getRaftClusterId(), own)) {
      throw new IllegalArgumentException(
          "this member belongs to Raft cluster "
              + HostIdentity.format(own)
              + ", not "
              + HostIdentity.format(request.getRaftClusterId()));
    }
    List<String> urls = urlsOf(member);
    requireGone(member, urls);
    return confirmAtAny(urls, request)
        .handle(
            (confirmed, failure) -> {
              if (failure != null) {
                throw new IllegalStateException(
                    "the leader doesn't reach the damaged member at its peer URL "
                        + String.join(" or ", urls)
                        + " ("
                        + KvException.unwrap(failure).getMessage()
                        + ")");
              }
              return urls;
            });
  }

  private CompletableFuture<Boolean> confirmAtAny(List<String> urls, Replacement request) {
    CompletableFuture<Boolean> any = new CompletableFuture<>();
    CompletableFuture<?>[] attempts =
        urls.stream()
            .map(url -> network.confirm(URI.create(url), request, CONFIRMATION_TIMEOUT))
            .map(attempt -> attempt.thenRun(() -> any.complete(true)))
            .toArray(CompletableFuture<?>[]::new);
    var unused =
        CompletableFuture.allOf(attempts)
            .whenComplete(
                (all, failure) ->
                    any.completeExceptionally(
                        failure == null ? new IllegalStateException("it has no URL") : failure));
    return any;
  }

  private void requireGone(MemberId old, List<String> urls) {
    if (!context.replica().status().isLeader()) {
      throw new IllegalStateException("this member isn't the leader");
    }
    if (changer.isConnected(old) || !urlsOf(old).equals(urls)) {
      throw new IllegalStateException(
          "member "
              + old
              + " is running at "
              + String.join(" or ", urlsOf(old))
              + ", so this directory is a copy");
    }
  }

  private List<String> urlsOf(MemberId id) {
    return members.member(id).orElseThrow(KvError.MEMBER_NOT_FOUND::exception).getPeerURLsList();
  }
}

package io.balsa.kv.daemon.discovery;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.server.config.ClusterDiscovery;
import io.balsa.kv.server.config.ClusterDiscovery.Self;
import io.grpc.StatusRuntimeException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the initial members through an existing cluster of Balsa or etcd, the registry. Each member registers itself
 * there and waits for the others. The keys are those of etcd's v3 discovery; {@code token} names the new cluster.
 */
public record RegistryDiscovery(RegistrySettings settings, String token)
    implements ClusterDiscovery {
  /*
   * /_etcd/registry/TOKEN/_config/size     the number of initial members; the operator creates this key
   * /_etcd/registry/TOKEN/members/ID       one key per member, with its part of --initial-cluster as the value
   *
   * If too many members register at the same time, those with the lowest create revisions form the cluster.
   */
  private static final Logger log = LoggerFactory.getLogger(RegistryDiscovery.class);

  private static final String REGISTRY = "/_etcd/registry/";
  private static final long PAUSE_MILLIS = 1000;

  /** The first {@code size} registered members, in the order of their registration. */
  private record Registered(int size, List<KeyValue> members) {
    boolean isComplete() {
      return members.size() == size;
    }

    boolean contains(ByteString key) {
      return members.stream().anyMatch(member -> member.getKey().equals(key));
    }
  }

  @Override
  public InitialCluster discover(Self self) {
    String own =
        self.peerUrls().stream()
            .map(url -> self.name() + "=" + url)
            .collect(Collectors.joining(","));
    ByteString ownKey = key("/members/" + InitialCluster.parse(own, token).memberId(self.name()));
    PutRequest registration =
        PutRequest.newBuilder().setKey(ownKey).setValue(ByteString.copyFromUtf8(own)).build();
    int knownMembers = 0;
    int failures = 0;
    try (StoreClient registry = settings.newClient()) {
      while (true) {
        try {
          Registered now = read(registry);
          if (!now.contains(ownKey)) {
            rejectIfComplete(now);
            var _ = registry.kv().put(registration);
            continue;
          }
          if (now.isComplete()) {
            return cluster(now.members(), self);
          }
          if (now.members().size() != knownMembers) {
            knownMembers = now.members().size();
            log.info(
                "waiting for the other initial members: {} of {} are registered with the token {} at {}",
                knownMembers,
                now.size(),
                token,
                settings.endpoints());
          }
        } catch (StatusRuntimeException e) {
          failures++;
          onFailure(e, failures);
        }
        pause();
      }
    }
  }

  /** Throws unless the failure is temporary. */
  private void onFailure(StatusRuntimeException e, int count) {
    switch (e.getStatus().getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, CANCELLED, UNAUTHENTICATED -> {
        if (Integer.bitCount(count) == 1) { // the 1st, 2nd, 4th, 8th … failure
          log.warn(
              "no response from --discovery-endpoints {}; retrying every second: {}",
              settings.endpoints(),
              e.getMessage());
        }
      }
      default ->
          throw new StartupException(
              "the registry in --discovery-endpoints refused a request: " + e.getMessage(), e);
    }
  }

  private Registered read(StoreClient registry) {
    RangeRequest sizeKey = RangeRequest.newBuilder().setKey(key("/_config/size")).build();
    RangeRequest memberKeys = KeySpan.ofPrefix(key("/members/")).range().build();
    int size = size(registry.kv().range(sizeKey));
    return new Registered(size, members(registry.kv().range(memberKeys), size));
  }

  private void rejectIfComplete(Registered registered) {
    if (registered.isComplete()) {
      throw new StartupException(
          "--discovery-token: the cluster "
              + token
              + " already has its "
              + registered.size()
              + " initial members. To add this member to the running cluster, use --initial-cluster and"
              + " --initial-cluster-state=existing");
    }
  }

  private static InitialCluster cluster(List<KeyValue> members, Self self) {
    String text =
        members.stream()
            .map(member -> member.getValue().toStringUtf8().strip())
            .collect(Collectors.joining(","));
    Set<String> names = new HashSet<>();
    for (KeyValue member : members) {
      String name = member.getValue().toStringUtf8().strip().split("=", 2)[0];
      if (!names.add(name)) {
        throw new StartupException(
            "--discovery-token: two initial members are named '"
                + name
                + "': set --name to a different value on each, and use a new token");
      }
    }
    log.info("found the initial members: {}", text);
    return InitialCluster.parse(text, self.clusterToken());
  }

  private int size(RangeResponse response) {
    String text =
        response.getKvsList().stream()
            .findFirst()
            .map(size -> size.getValue().toStringUtf8().strip())
            .orElse("");
    try {
      int size = Integer.parseInt(text);
      if (size > 0) {
        return size;
      }
    } catch (NumberFormatException e) {
      log.debug("the size of the cluster isn't a number", e);
    }
    throw new StartupException(
        "--discovery-token: the registry has no valid size for the cluster "
            + token
            + ". Set it first, for example: etcdctl put "
            + UserText.shellWord(key("/_config/size").toStringUtf8())
            + " 3");
  }

  private static List<KeyValue> members(RangeResponse response, int size) {
    return response.getKvsList().stream()
        .filter(member -> member.getValue().toStringUtf8().contains("="))
        .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
        .limit(size)
        .toList();
  }

  private ByteString key(String name) {
    return ByteString.copyFromUtf8(REGISTRY + token + name);
  }

  private static void pause() {
    CompletableFuture.runAsync(
            () -> {}, CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS))
        .join();
  }
}

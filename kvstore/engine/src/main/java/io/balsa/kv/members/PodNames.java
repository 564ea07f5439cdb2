package io.balsa.kv.members;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.Member;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The names and peer URLs of a StatefulSet's pods, as one of them derives them from its own. Pod N of the set {@code balsa} is called
 * {@code balsa-N}, and this name is the first label of its host name. Immutable.
 *
 * @param self the ordinal of this pod
 */
public record PodNames(String set, int self, URI ownUrl) {
  /** The maximum number of pods that become members. With this limit, a pod knows all possible peers without asking Kubernetes. */
  public static final int REPLICAS_MAX = 9;

  /** @throws UsageException if the name or the URLs aren't those of a pod of this set */
  public static PodNames of(String set, String name, List<URI> peerUrls) {
    Optional<Integer> self = ordinal(set, peerUrls.get(0));
    if (peerUrls.size() > 1 || self.isEmpty() || !name.equals(set + "-" + self.get())) {
      throw new UsageException(
          ("--balsa-stateful-set=%1$s: set --name to the pod's name, such as %1$s-0, and --initial-advertise-peer-urls to one URL"
                  + " whose host begins with this name")
              .formatted(set));
    }
    if (self.get() >= REPLICAS_MAX) {
      throw new UsageException(
          "--balsa-stateful-set: scale the StatefulSet to at most " + REPLICAS_MAX + " replicas");
    }
    return new PodNames(set, self.get(), peerUrls.get(0));
  }

  public String name(int ordinal) {
    return set + "-" + ordinal;
  }

  public URI peerUrl(int ordinal) {
    return URI.create(ownUrl.toString().replace("://" + name(self), "://" + name(ordinal)));
  }

  /** Returns all possible pods, in the form of {@code --initial-cluster}. */
  public String all() {
    return IntStream.range(0, REPLICAS_MAX)
        .mapToObj(ordinal -> name(ordinal) + "=" + peerUrl(ordinal))
        .collect(Collectors.joining(","));
  }

  /** Returns the ordinal of a member's pod; empty for a member outside the set. Uses the URL, because a new member has no name. */
  public Optional<Integer> ordinal(Member member) {
    return member.getPeerURLsList().stream()
        .flatMap(url -> ordinal(set, URI.create(url)).stream())
        .findFirst();
  }

  /** Returns the members that have no pod in a set of this size. A size of 0 only pauses the cluster, and leaves all members in it. */
  public List<Member> surplus(List<Member> members, int replicas) {
    return members.stream()
        .filter(member -> replicas > 0 && ordinal(member).orElse(0) >= replicas)
        .toList();
  }

  private static Optional<Integer> ordinal(String set, URI url) {
    Matcher host =
        Pattern.compile(Pattern.quote(set) + "-(0|[1-9][0-9]{0,8})(\\..*)?")
            .matcher(MemberUrls.host(url));
    return host.matches() ? Optional.of(Integer.valueOf(host.group(1))) : Optional.empty();
  }
}

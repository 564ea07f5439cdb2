package io.balsa.kv.members;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.UsageException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The initial members of a bootstrapped cluster, from {@code --initial-cluster}. Every member must have the same value,
 * because member and cluster ids are derived from it, as in etcd. Immutable.
 *
 * @param peerUrls the members' peer URLs, by member name
 * @param token distinguishes clusters with the same addresses
 */
public record InitialCluster(SortedMap<String, List<URI>> peerUrls, String token) {
  /** The default of {@code --initial-cluster-token}, as in etcd. */
  public static final String DEFAULT_TOKEN = "etcd-cluster";

  public InitialCluster {
    peerUrls = Collections.unmodifiableSortedMap(new TreeMap<>(peerUrls));
  }

  /** Parses a text like {@code n1=http://a:1,n1=http://b:1,n2=http://c:1}, or throws a {@link UsageException}. */
  public static InitialCluster parse(String text, String token) {
    SortedMap<String, List<URI>> members = new TreeMap<>();
    for (String entry : text.split(",")) {
      int equals = entry.indexOf('=');
      if (equals < 1) {
        throw new UsageException(
            "--initial-cluster: '" + entry.strip() + "' isn't of the form name=http://host:port");
      }
      members
          .computeIfAbsent(entry.substring(0, equals).strip(), name -> new ArrayList<>())
          .addAll(MemberUrls.parse("initial-cluster", entry.substring(equals + 1)));
    }
    long urls = members.values().stream().mapToLong(List::size).sum();
    long distinct = members.values().stream().flatMap(List::stream).distinct().count();
    if (urls != distinct) {
      throw new UsageException("--initial-cluster has the same URL more than once: " + text);
    }
    for (List<URI> ofMember : members.values()) {
      ofMember.sort(Comparator.comparing(URI::toString));
      if (MemberUrls.endpoint(ofMember).length() > MemberUrls.ENDPOINT_LENGTH_MAX) {
        throw new UsageException(
            "--initial-cluster: the URLs of a member have more than %d characters; remove some of %s"
                .formatted(MemberUrls.ENDPOINT_LENGTH_MAX, ofMember));
      }
    }
    return new InitialCluster(members, token);
  }

  public MemberId memberId(String name) {
    return MemberId.ofInitial(MemberUrls.texts(peerUrlsOf(name)), token);
  }

  public List<URI> peerUrlsOf(String name) {
    return peerUrls.getOrDefault(name, List.of());
  }

  public List<URI> peerUrlsExcept(String name) {
    return peerUrls.keySet().stream()
        .filter(other -> !other.equals(name))
        .flatMap(other -> peerUrlsOf(other).stream())
        .toList();
  }

  public List<MemberId> memberIds() {
    return peerUrls.keySet().stream().map(this::memberId).toList();
  }

  /** Returns a hash with which members compare their tokens, or 0 for the default token. */
  public long tokenHash() {
    return token.equals(DEFAULT_TOKEN) ? 0 : MemberId.ofInitial(List.of(), token).value();
  }

  public long clusterId() {
    return MemberId.clusterId(memberIds());
  }
}

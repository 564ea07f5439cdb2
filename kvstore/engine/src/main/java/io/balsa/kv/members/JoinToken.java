package io.balsa.kv.members;

import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.Member;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.SortedMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * What the other members of a restored cluster need to know: the components of this record, with a checksum against a damaged
 * copy, as in {@code 3f9a1c22d07b55e1/dad0c3a1704e19b2/n1/n1=http://a:2380,n2=http://b:2380/8c1f02aa}. It is no secret. Immutable.
 *
 * @param first the name of the member that holds the restored data
 */
public record JoinToken(
    long clusterId, DataOrigin origin, String first, SortedMap<String, List<URI>> peerUrls) {
  private static final Pattern TEXT =
      Pattern.compile("(([0-9a-f]{1,16})/([0-9a-f]{16})/([^/]*)/(.+))/([0-9a-f]{8})");

  /** @throws UsageException if the text is no complete token */
  public static JoinToken parse(String text) {
    Matcher token = TEXT.matcher(text.strip());
    if (!token.matches() || !checksum(token.group(1)).equals(token.group(6))) {
      throw new UsageException(
          "--join: the token is incomplete or changed. Copy all of it from the output of the first member's restore. Nothing was changed");
    }
    return new JoinToken(
        HexFormat.fromHexDigitsToLong(token.group(2)),
        new DataOrigin(HexFormat.fromHexDigitsToLong(token.group(3))),
        URLDecoder.decode(token.group(4), StandardCharsets.UTF_8),
        InitialCluster.parse(token.group(5), "").peerUrls());
  }

  /** Each restore gives the members other ids. */
  public MemberId memberId(String name) {
    return new InitialCluster(peerUrls, Long.toHexString(clusterId)).memberId(name);
  }

  /** Returns whether the token of this cluster has named the member, unlike one that was added later. */
  static boolean hasNamed(long clusterId, Member member) {
    return MemberId.ofInitial(member.getPeerURLsList(), Long.toHexString(clusterId)).value()
        == member.getID();
  }

  /** Returns a member as the list shows it before its first start: without a name. */
  public Member member(String name) {
    return Member.newBuilder()
        .setID(memberId(name).value())
        .addAllPeerURLs(MemberUrls.texts(peerUrls.getOrDefault(name, List.of())))
        .build();
  }

  public List<Member> members() {
    return peerUrls.keySet().stream().map(this::member).toList();
  }

  @Override
  public String toString() {
    String body =
        "%x/%016x/%s/%s"
            .formatted(
                clusterId,
                origin.raftCluster(),
                URLEncoder.encode(first, StandardCharsets.UTF_8),
                initialCluster());
    return body + "/" + checksum(body);
  }

  /** Returns the members as a value of {@code --initial-cluster}. */
  public String initialCluster() {
    return peerUrls.entrySet().stream()
        .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
        .collect(Collectors.joining(","));
  }

  private static String checksum(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }
}

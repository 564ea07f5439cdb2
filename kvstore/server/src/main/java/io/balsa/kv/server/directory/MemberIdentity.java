package io.balsa.kv.server.directory;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.MemberId;
import io.balsa.raft.model.UnsupportedFormatException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The cluster and the member that own a data directory. Immutable.
 *
 * @param clusterId unsigned
 * @param name the member's name at its first start, which may differ from its current name
 */
public record MemberIdentity(long clusterId, MemberId member, String name, BootstrapInfo origin) {
  /*
   * The file is readable text with a checksum:
   *
   *   balsa-data-format=6
   *   cluster-id=cdf818194e3a8c32
   *   member-id=8e9e05c52164694d
   *   name=default
   *   origin=founder
   *   peers-8e9e05c52164694d=http://localhost:2380
   *   crc32c=1b2c3d4e
   *
   * The keys data-origin and restored-on are optional. A build ignores the keys that it doesn't know.
   */
  private static final int FORMAT = 6;
  private static final String FORMAT_KEY = "balsa-data-format";

  private static final String PEERS_KEY = "peers-";
  private static final String DATA_KEY = "data-origin";
  private static final String RESTORED_ON_KEY = "restored-on";

  /** Returns the name and the id, for messages about members that may share a name. */
  public String describe() {
    return name + " (" + member + ")";
  }

  /** Describes the conflict if the flags contain the URLs of another initial member or a different cluster token. */
  public Optional<String> conflictWith(InitialCluster configured, String ownName) {
    List<String> ownUrls = MemberUrls.texts(configured.peerUrlsOf(ownName));
    boolean isOther =
        !ownUrls.isEmpty()
            && origin.peerUrls().entrySet().stream()
                .anyMatch(peer -> !peer.getKey().equals(member) && peer.getValue().equals(ownUrls));
    if (isOther) {
      return Optional.of("member: " + describe() + ", not " + ownName);
    }
    boolean sameInitialMembers =
        origin.isFounder()
            && Set.copyOf(origin.peerUrls().values())
                .equals(Set.copyOf(BootstrapInfo.initial(configured).peerUrls().values()));
    return sameInitialMembers && configured.clusterId() != clusterId
        ? Optional.of(
            "cluster: "
                + Long.toHexString(clusterId)
                + ", not "
                + Long.toHexString(configured.clusterId()))
        : Optional.empty();
  }

  public MemberIdentity with(BootstrapInfo.Kind kind) {
    return new MemberIdentity(clusterId, member, name, origin.with(kind));
  }

  public byte[] encode() {
    StringBuilder peers = new StringBuilder();
    origin
        .peerUrls()
        .forEach((id, urls) ->
            peers
                .append(PEERS_KEY + id.toNodeId() + "=")
                .append(String.join(",", urls))
                .append('\n'));
    String body =
        FORMAT_KEY
            + "="
            + FORMAT
            + "\ncluster-id="
            + HexFormat.of().toHexDigits(clusterId)
            + "\nmember-id="
            + member.toNodeId()
            + "\nname="
            + name.replaceAll("[\\r\\n]", " ")
            + "\norigin="
            + origin.kind().name().toLowerCase(Locale.ROOT)
            + "\n"
            + (origin.data().equals(DataOrigin.OWN)
                ? ""
                : DATA_KEY + "=" + HexFormat.of().toHexDigits(origin.data().raftCluster()) + "\n")
            + origin.restoredOn().map(id -> RESTORED_ON_KEY + "=" + id.toNodeId() + "\n").orElse("")
            + peers;
    return (body + "crc32c=" + checksum(body) + "\n").getBytes(StandardCharsets.UTF_8);
  }

  /** @throws IllegalArgumentException if the bytes aren't a valid identity */
  public static MemberIdentity decode(byte[] encoded) {
    String text = new String(encoded, StandardCharsets.UTF_8);
    if (!text.startsWith(FORMAT_KEY + "=") || !text.contains("crc32c=")) {
      throw new IllegalArgumentException("isn't a Balsa identity file");
    }
    if (!isIntact(text)) {
      throw new IllegalArgumentException("is damaged: checksum mismatch");
    }
    Map<String, String> values = values(text.lines().toList());
    return new MemberIdentity(
        HexFormat.fromHexDigitsToLong(values.getOrDefault("cluster-id", "")),
        new MemberId(HexFormat.fromHexDigitsToLong(values.getOrDefault("member-id", ""))),
        values.getOrDefault("name", ""),
        origin(values));
  }

  /** @throws UnsupportedFormatException if the file's content names a data format other than that of this build */
  static void requireSupportedFormat(Path file, byte[] encoded) {
    String text = new String(encoded, StandardCharsets.UTF_8);
    String format = values(text.lines().toList()).get(FORMAT_KEY);
    // If the checksum matches with the present format, only the number is damaged.
    if (format != null
        && format.matches("[0-9]{1,9}")
        && !isIntact(text.replace(FORMAT_KEY + "=" + format, FORMAT_KEY + "=" + FORMAT))) {
      UnsupportedFormatException.check(
          "the file " + file, "the data format", Integer.parseInt(format), FORMAT);
    }
  }

  private static boolean isIntact(String text) {
    int checksumAt = text.lastIndexOf("crc32c=");
    return checksumAt >= 0
        && checksum(text.substring(0, checksumAt))
            .equals(values(text.lines().toList()).get("crc32c"));
  }

  private static BootstrapInfo origin(Map<String, String> values) {
    SortedMap<MemberId, List<String>> peers = new TreeMap<>();
    values.forEach((key, urls) -> {
      if (key.startsWith(PEERS_KEY)) {
        long id = HexFormat.fromHexDigitsToLong(key.substring(PEERS_KEY.length()));
        peers.put(new MemberId(id), List.of(urls.split(",")));
      }
    });
    String kind = values.getOrDefault("origin", "");
    for (BootstrapInfo.Kind known : BootstrapInfo.Kind.values()) {
      if (known.name().toLowerCase(Locale.ROOT).equals(kind)) {
        return new BootstrapInfo(
            known,
            peers,
            new DataOrigin(HexFormat.fromHexDigitsToLong(values.getOrDefault(DATA_KEY, "0"))),
            Optional.ofNullable(values.get(RESTORED_ON_KEY))
                .map(id -> new MemberId(HexFormat.fromHexDigitsToLong(id))));
      }
    }
    throw new IllegalArgumentException(
        "contains the origin '" + kind + "', which this version doesn't support");
  }

  private static Map<String, String> values(List<String> lines) {
    Map<String, String> values = new LinkedHashMap<>();
    for (String line : lines) {
      int equals = line.indexOf('=');
      if (equals > 0) {
        values.put(line.substring(0, equals), line.substring(equals + 1));
      }
    }
    return values;
  }

  private static String checksum(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }
}

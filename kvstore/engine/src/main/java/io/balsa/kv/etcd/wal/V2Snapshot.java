package io.balsa.kv.etcd.wal;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** A file {@code TERM-INDEX.snap}: the store of API version 2, which holds the member list before etcd 3.6. */
record V2Snapshot(Path file, long index) {
  /*
   *   file       1: CRC-32C of field 2, 2: snapshot
   *   snapshot   1: a tree as JSON, with /0/members/ID/{raftAttributes,attributes}, /0/removed_members/ID and /1/KEY
   */
  private static final Pattern NAME = Pattern.compile("[0-9a-f]{16}-[0-9a-f]{16}\\.snap");

  /** The maximum size of a file that is read. A larger file must contain clients' keys. */
  private static final long BYTES_MAX = 4 << 20;

  /** Returns the newest snapshot at or before an index. */
  static Optional<V2Snapshot> newest(Path directory, long indexMax) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(NAME.asMatchPredicate())
          .map(name ->
              new V2Snapshot(directory.resolve(name), HexFormat.fromHexDigitsToLong(name, 17, 33)))
          .filter(snapshot -> snapshot.index <= indexMax)
          .max(Comparator.comparingLong(V2Snapshot::index));
    }
  }

  /** @throws IOException also if the file is damaged or contains keys */
  EtcdMembers readMembers() throws IOException {
    JsonObject root = readRoot();
    if (hasKeys(child(root, "1"))) {
      throw containsKeys();
    }
    JsonObject cluster = child(root, "0");
    EtcdMembers members = new EtcdMembers();
    children(child(cluster, "members"))
        .forEach((id, node) -> members.addStored(id, attributes(node)));
    children(child(cluster, "removed_members")).keySet().forEach(members::addRemoved);
    return members;
  }

  private JsonObject readRoot() throws IOException {
    if (Files.size(file) > BYTES_MAX) {
      throw containsKeys();
    }
    UnknownFieldSet envelope = UnknownFieldSet.parseFrom(Files.readAllBytes(file));
    ByteString snapshot = ByteString.copyFrom(envelope.getField(2).getLengthDelimitedList());
    CRC32C crc = new CRC32C();
    crc.update(snapshot.asReadOnlyByteBuffer());
    if (!envelope.getField(1).getVarintList().contains(crc.getValue())) {
      throw new IOException(file + " is damaged: checksum mismatch");
    }
    ByteString json =
        ByteString.copyFrom(
            UnknownFieldSet.parseFrom(snapshot).getField(1).getLengthDelimitedList());
    return JsonParser.parseString(json.toStringUtf8()).getAsJsonObject().getAsJsonObject("Root");
  }

  private IOException containsKeys() {
    return new IOException(file + " contains keys of API version 2, which Balsa doesn't provide");
  }

  private static JsonObject attributes(JsonElement member) {
    JsonObject all = new JsonObject();
    for (JsonElement part : children(member).values()) {
      String json = part.getAsJsonObject().get("Value").getAsString();
      JsonParser.parseString(json).getAsJsonObject().asMap().forEach(all::add);
    }
    return all;
  }

  /** Returns whether the node is a key or contains one. A key has null for its children, unlike an empty directory. */
  private static boolean hasKeys(JsonElement node) {
    return JsonNull.INSTANCE.equals(node.getAsJsonObject().get("Children"))
        || children(node).values().stream().anyMatch(V2Snapshot::hasKeys);
  }

  private static JsonObject child(JsonObject node, String name) {
    return children(node).getOrDefault(name, new JsonObject()).getAsJsonObject();
  }

  private static Map<String, JsonElement> children(JsonElement node) {
    return MemberChange.field(node.getAsJsonObject(), "Children")
        .map(children -> children.getAsJsonObject().asMap())
        .orElse(Map.of());
  }
}

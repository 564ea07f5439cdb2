package io.balsa.kv.etcd.wal;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.proto.etcd.WalConfChange;
import io.balsa.kv.proto.etcd.WalEntry;
import io.balsa.kv.proto.etcd.WalRequest;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A change of the member list in etcd's log. It isn't validated: etcd ignores a change that contradicts the list.
 *
 * @param name empty, like the URLs, if the change doesn't contain it
 */
public record MemberChange(
    Kind kind, long id, String name, List<String> peerUrls, List<String> clientUrls) {
  private static final Pattern ATTRIBUTES_PATH =
      Pattern.compile("/0/members/([0-9a-f]{1,16})/attributes");

  /** The kind of a change. */
  public enum Kind {
    ADD,
    ADD_LEARNER,
    PROMOTE,
    REMOVE,
    /** Replaces the peer URLs. */
    UPDATE,
    /** Replaces the name and the client URLs. A member proposes this at each start. */
    PUBLISH
  }

  /**
   * Returns the change in an entry; empty if the entry isn't about members.
   *
   * @throws WalException if the entry can't be decoded
   */
  public static Optional<MemberChange> of(WalEntry entry) throws WalException {
    try {
      return entry.getType() == WalEntry.Type.CONF_CHANGE
          ? Optional.of(ofConfChange(entry))
          : ofRequest(Payloads.request(entry));
    } catch (InvalidProtocolBufferException
        | JsonParseException
        | IllegalStateException
        | UnsupportedOperationException e) {
      throw new WalException(entry, "contains an invalid member: " + e.getMessage());
    }
  }

  private static MemberChange ofConfChange(WalEntry entry)
      throws InvalidProtocolBufferException, WalException {
    WalConfChange change = WalConfChange.parseFrom(entry.getData());
    JsonObject member = json(change.getContext());
    boolean isPromotion = field(member, "isPromote").map(JsonElement::getAsBoolean).orElse(false);
    Kind kind =
        switch (change.getType()) {
          case ADD -> isPromotion ? Kind.PROMOTE : Kind.ADD;
          case ADD_LEARNER -> Kind.ADD_LEARNER;
          case REMOVE -> Kind.REMOVE;
          case UPDATE -> Kind.UPDATE;
          case UNRECOGNIZED -> throw new WalException(entry, "is an unknown change of members");
        };
    return ofJson(kind, change.getMemberId(), member);
  }

  private static Optional<MemberChange> ofRequest(WalRequest request) {
    if (request.hasPublication()) {
      long id = request.getPublication().getMemberId();
      WalRequest.Attributes member = request.getPublication().getAttributes();
      return Optional.of(
          new MemberChange(
              Kind.PUBLISH,
              id,
              member.getName(),
              List.of(),
              List.copyOf(member.getClientUrlsList())));
    }
    Matcher path = ATTRIBUTES_PATH.matcher(request.getV2().getPath().toStringUtf8());
    if (!path.matches()) {
      return Optional.empty();
    }
    long id = Long.parseUnsignedLong(path.group(1), 16);
    return Optional.of(ofJson(Kind.PUBLISH, id, json(request.getV2().getValue())));
  }

  static MemberChange ofJson(Kind kind, long id, JsonObject member) {
    String name = field(member, "name").map(JsonElement::getAsString).orElse("");
    return new MemberChange(kind, id, name, urls(member, "peerURLs"), urls(member, "clientURLs"));
  }

  private static JsonObject json(ByteString text) {
    return text.isEmpty()
        ? new JsonObject()
        : JsonParser.parseString(text.toStringUtf8()).getAsJsonObject();
  }

  private static List<String> urls(JsonObject member, String name) {
    return field(member, name).stream()
        .flatMap(urls -> urls.getAsJsonArray().asList().stream())
        .map(JsonElement::getAsString)
        .toList();
  }

  static Optional<JsonElement> field(JsonObject member, String name) {
    return Optional.ofNullable(member.get(name)).filter(value -> !value.isJsonNull());
  }
}

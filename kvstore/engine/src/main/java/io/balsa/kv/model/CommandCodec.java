package io.balsa.kv.model;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.KvCommandOrBuilder;
import io.balsa.raft.model.Bytes;
import java.io.IOException;

/** Encodes and decodes the commands in log entries. Stateless and thread-safe. */
public final class CommandCodec {
  /** The first byte of a command: the tag of its version. */
  private static final int VERSION_TAG = KvCommand.VERSION_FIELD_NUMBER << 3;

  /**
   * The maximum nesting depth of a decoded command. gRPC accepts requests of up to 100 levels, protobuf's default, and
   * the command adds one. The higher limit guarantees that every accepted command can be replayed.
   */
  private static final int NESTING_MAX = 200;

  private CommandCodec() {}

  /** Encodes a command, and raises its version to the one that it requires. */
  public static Bytes encode(KvCommand.Builder command) {
    KvCommand built =
        command.setVersion(Math.max(command.getVersion(), introducedIn(command))).build();
    if (built.getBodyCase() == KvCommand.BodyCase.BODY_NOT_SET) {
      throw new IllegalArgumentException("a command needs a body");
    }
    return Bytes.wrap(built.toByteArray());
  }

  /** Returns the store version that has introduced the newest part of a command. */
  private static int introducedIn(KvCommandOrBuilder command) {
    return Math.max(
        StoreVersion.FIRST, command.getFollowedChanges().getPosition().getStoreVersion());
  }

  /** Returns the version of an encoded command, without decoding the rest. All versions above 127 count as 128. */
  public static int version(Bytes encoded) {
    return encoded.size() > 1 && encoded.byteAt(0) == VERSION_TAG
        ? Math.min(Byte.toUnsignedInt(encoded.byteAt(1)), 128)
        : 0;
  }

  /**
   * Decodes a command. The keys and values of a put, delete or transaction share the array of {@code encoded}, which may
   * hold a whole network frame, so the caller must copy those that it keeps. Other commands share nothing.
   *
   * @throws UnknownCommandException if this version can't apply the command
   */
  public static KvCommand decode(Bytes encoded) {
    KvCommand command = parse(encoded, true);
    if (command.getVersion() > StoreVersion.supported()) {
      throw new UnknownCommandException(
          String.valueOf(StoreVersion.tooNew("the command", command.getVersion()).getMessage()));
    }
    return switch (command.getBodyCase()) {
      case PUT, DELETE_RANGE, TXN -> command;
      case BODY_NOT_SET ->
          throw new UnknownCommandException("the command has no body that this version supports");
      default -> parse(encoded, false);
    };
  }

  private static KvCommand parse(Bytes encoded, boolean sharesArray) {
    CodedInputStream in = encoded.readWith(UnsafeByteOperations::unsafeWrap).newCodedInput();
    in.enableAliasing(sharesArray);
    in.setRecursionLimit(NESTING_MAX);
    try {
      KvCommand command = KvCommand.parseFrom(in);
      in.checkLastTagWas(0);
      return command;
    } catch (InvalidProtocolBufferException e) {
      throw new UnknownCommandException(
          "the command isn't a valid protobuf message: " + encoded, e);
    } catch (IOException e) {
      throw new AssertionError("reading from memory can't fail", e);
    }
  }
}

package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A codec with the additional operations that replicated objects need, such as streaming. The default methods serve an
 * application's own {@link Codec}: they hold whole encodings in memory, and omit no fields.
 */
interface FullCodec extends Codec {

  static FullCodec of(Codec codec) {
    if (codec instanceof FullCodec full) {
      return full;
    }
    return new FullCodec() {
      @Override
      public Bytes encode(Object value, Type type) throws IOException {
        return codec.encode(value, type);
      }

      @Override
      public Object decode(Bytes bytes, Type type) throws IOException {
        return codec.decode(bytes, type);
      }
    };
  }

  /** Returns a variant of this codec that omits the fields whose {@link Since} is above the version. Empty if it can't omit fields. */
  default Optional<FullCodec> asOf(int version) {
    return Optional.empty();
  }

  /**
   * Like {@link #decode}, but may skip unknown fields, except in the classes of {@code writable}, which the caller could send
   * back in a command.
   */
  default Object decodeReply(Bytes bytes, Type type, TypeGraph writable) throws IOException {
    return decode(bytes, type);
  }

  /**
   * Chooses between the original and the decoded copy of each collection element during a round trip, so that the heap needn't
   * hold all elements twice.
   */
  @FunctionalInterface
  interface Sharing {
    /**
     * Returns which of the two equivalent elements the result of the round trip should contain.
     *
     * @throws IllegalArgumentException to refuse the copy
     */
    @Nullable Object choose(@Nullable Object original, @Nullable Object copy);
  }

  /**
   * Returns the value as it would be after encoding and decoding. The codec may let {@code sharing} replace parts of the copy
   * with their originals.
   */
  default Object roundTrip(Object value, Type type, Sharing sharing) throws IOException {
    return decode(encode(value, type), type);
  }

  /** Like {@link #encode}. Doesn't close the stream. */
  default void write(Object value, Type type, OutputStream out) throws IOException {
    encode(value, type).writeTo(out);
  }

  /** Like {@link #decode}, for the rest of a stream. Doesn't close it. */
  default Object read(InputStream in, Type type) throws IOException {
    return decode(Bytes.wrap(in.readAllBytes()), type);
  }
}

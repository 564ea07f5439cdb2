package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.lang.reflect.Type;
import tools.jackson.databind.ObjectMapper;

/**
 * Converts the arguments, results and saved state of a replicated object to bytes and back. Thread-safe.
 *
 * <p>Balsa decodes each value that it has encoded, and refuses the value unless all fields of the copy are the same. It
 * never compares encodings to decide whether values are equal.
 *
 * <p>Only the included codecs stream snapshots, and leave out the fields that {@link Since} marks. With your own implementation, a snapshot
 * needs memory for the whole encoding and a copy of the state.
 */
public interface Codec {
  /**
   * Returns the default codec, which writes JSON with Jackson. It stores the fields of records and of classes with a
   * constructor without parameters, also private ones. It supports collections, {@code Optional}, {@code java.time},
   * {@link Bytes}, and sealed interfaces, whose subtypes are stored with their simple names.
   */
  static Codec json() {
    return JsonCodec.DEFAULT;
  }

  /**
   * Like {@link #json()}, with the modules, names and visibility rules of the application. The codec uses a copy of the
   * mapper, which refuses unknown properties. The mapper's other settings determine the stored format, so keep them once there is data.
   *
   * @throws io.balsa.raft.model.InvalidConfigException if the mapper uses default typing, with which any client could
   *     make the hosts load any class
   */
  static Codec json(ObjectMapper mapper) {
    return new JsonCodec(mapper);
  }

  /**
   * Returns a codec for protobuf's messages, in their binary format. Other values, such as a {@code long} or a list of
   * messages, are JSON as with {@link #json()}.
   */
  static Codec protobuf() {
    return ProtobufCodec.INSTANCE;
  }

  /** @param type the declared type, with its type arguments */
  Bytes encode(Object value, Type type) throws IOException;

  /**
   * Decodes what this or an earlier version of the application has encoded. The result, including the order of its
   * collections, must be the same in every process.
   *
   * @throws IOException if the bytes contain anything that the result would lack, such as an unknown field
   */
  Object decode(Bytes bytes, Type type) throws IOException;

  /** Throws an exception if the type is unsuitable. Called for each type of an object, before its first use. */
  default void check(Type type) throws IOException {}
}

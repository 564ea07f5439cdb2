package io.balsa.raft.transport.netty.tls;

import io.balsa.raft.model.Bytes;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** An element in the encoding of certificates and keys (X.690). Malformed input causes an {@link IllegalArgumentException}. */
record Der(int tag, Bytes content) {
  static final int BIT_STRING = 0x03;
  static final int OCTET_STRING = 0x04;
  static final int SEQUENCE = 0x30;

  /** The tag of the first optional part of a sequence, written {@code [0]}. */
  static final int FIRST_OPTION = 0xa0;

  /** Returns the first element of the input. */
  static Der parse(byte[] encoded) {
    return read(ByteBuffer.wrap(encoded));
  }

  private static Der read(ByteBuffer input) {
    try {
      int tag = input.get() & 0xff;
      long length = input.get() & 0xff;
      if (length >= 0x80) {
        long lengthBytes = length - 0x80;
        length = 0;
        for (long i = 0; i < lengthBytes && length <= input.remaining(); i++) {
          length = (length << 8) | (input.get() & 0xff);
        }
      }
      if (length > input.remaining()) {
        throw new BufferUnderflowException();
      }
      byte[] content = new byte[(int) length];
      input.get(content);
      return new Der(tag, Bytes.wrap(content));
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("a DER element is incomplete", e);
    }
  }

  List<Der> children() {
    ByteBuffer input = ByteBuffer.wrap(content.toByteArray());
    List<Der> children = new ArrayList<>();
    while (input.hasRemaining()) {
      children.add(read(input));
    }
    return children;
  }

  Der child(int index) {
    List<Der> children = children();
    if (index >= children.size()) {
      throw new IllegalArgumentException("a DER element is missing");
    }
    return children.get(index);
  }

  /** Returns a copy in which one child is replaced. */
  Der with(int index, Der child) {
    byte[][] parts = children().stream().map(Der::encoded).toArray(byte[][]::new);
    parts[index] = child.encoded();
    return parse(encode(tag, parts));
  }

  byte[] encoded() {
    return encode(tag, content.toByteArray());
  }

  static byte[] encode(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    int length = content.size();
    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(tag);
    if (length < 0x80) {
      element.write(length);
    } else {
      int lengthBytes = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + 7) / 8;
      element.write(0x80 + lengthBytes);
      for (int i = lengthBytes - 1; i >= 0; i--) {
        element.write(length >>> (8 * i));
      }
    }
    element.writeBytes(content.toByteArray());
    return element.toByteArray();
  }
}

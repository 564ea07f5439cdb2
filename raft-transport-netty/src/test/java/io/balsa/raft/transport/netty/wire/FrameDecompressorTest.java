package io.balsa.raft.transport.netty.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class FrameDecompressorTest {
  private static final ByteBufAllocator ALLOCATOR = PooledByteBufAllocator.DEFAULT;
  private static final int LIMIT = 1 << 20;
  private final FrameCompressor compressor = new FrameCompressor();
  private final FrameDecompressor decompressor = new FrameDecompressor(ALLOCATOR, LIMIT);

  @AfterEach
  void close() {
    compressor.close();
    decompressor.close();
  }

  @Test
  void framesOfAnySizeSurviveManyTurnsOfTheWindow() throws WireFormatException {
    Random random = new Random(1);
    byte[] source = new byte[LIMIT];
    random.nextBytes(source);
    for (int i = 0; i < 300; i++) {
      BytesValue body =
          BytesValue.of(
              ByteString.copyFrom(
                  source, random.nextInt(9_999), 1 + random.nextInt(1 << (i % 20))));
      assertThat(ByteString.copyFrom(decompressor.decompress(compress(body))))
          .isEqualTo(body.toByteString());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largestFrameIsExpandedInPieces(boolean isRandom) throws WireFormatException {
    byte[] source = new byte[FrameCompressor.BYTES_MAX - 100];
    if (isRandom) {
      new Random(1).nextBytes(source);
    }
    BytesValue body = BytesValue.of(ByteString.copyFrom(source));
    try (var large = new FrameDecompressor(ALLOCATOR, FrameCompressor.BYTES_MAX)) {
      assertThat(ByteString.copyFrom(large.decompress(compress(body))))
          .isEqualTo(body.toByteString());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1048577, exceeds the limit",
    "0, -1, exceeds the limit",
    "0, 100, yield its 100",
    "0, 9999, yield its 9999",
    "4, 0, checksum mismatch",
    "8, 0, is invalid"
  })
  void wrongFieldIsRefused(int offset, int value, String reason) {
    byte[] body = compress(BytesValue.of(ByteString.copyFrom(new byte[5_000])));
    ByteBuffer.wrap(body).putInt(offset, value);
    assertRefused(body, reason);
  }

  @Test
  void streamWithALargerWindowIsRefused() {
    byte[] stream = Zstd.compress(new byte[LIMIT]);
    assertRefused(
        ByteBuffer.allocate(8 + stream.length).putInt(100).putInt(0).put(stream).array(),
        "too much memory");
  }

  private void assertRefused(byte[] body, String reason) {
    assertThatThrownBy(() -> decompressor.decompress(body))
        .isInstanceOf(WireFormatException.class)
        .hasMessageContaining(reason);
  }

  private byte[] compress(BytesValue body) {
    ByteBuf plain = FrameLayout.frame(ALLOCATOR, FrameType.MESSAGES, body);
    ByteBuf frame = compressor.compress(plain);
    byte[] compressed = ByteBufUtil.getBytes(frame.skipBytes(FrameLayout.HEADER_BYTES));
    plain.release();
    frame.release();
    return compressed;
  }
}

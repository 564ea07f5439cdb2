package io.balsa.kv.rpc.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import io.grpc.Drainable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.DefaultByteBufHolder;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares the bytes that gRPC writes with those that leave the {@link BundleOpener}. */
final class MessageBundleTest {
  private final EmbeddedChannel connection = new EmbeddedChannel(new BundleOpener());

  private record Text(String text) implements WireMessage {
    @Override
    public int size() {
      return text.length();
    }

    @Override
    public void writeTo(CodedOutputStream target) throws IOException {
      target.writeRawBytes(text.getBytes(StandardCharsets.US_ASCII));
    }
  }

  private static MessageBundle bundle(String... texts) {
    return MessageBundle.of(Stream.of(texts).map(Text::new).toList());
  }

  /** Frames the bundle like gRPC, with the length from {@code available()}. */
  private static ByteBuf framed(MessageBundle bundle) throws IOException {
    InputStream stream = MessageBundle.MARSHALLER.stream(bundle);
    int length = stream.available();
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    assertThat(((Drainable) stream).drainTo(content)).isEqualTo(length);
    assertThat(content.size()).isEqualTo(length);
    return Unpooled.buffer().writeByte(0).writeInt(length).writeBytes(content.toByteArray());
  }

  private String sent(ByteBuf frame) {
    connection.writeOutbound(new DefaultByteBufHolder(frame));
    ByteBufHolder sent = connection.readOutbound();
    return ByteBufUtil.hexDump(sent.content());
  }

  @Test
  void bundleIsUnwrappedIntoSeparateMessages() throws IOException {
    assertThat(sent(framed(bundle("abc", "", "d"))))
        .isEqualTo("0000000003616263" + "0000000000" + "000000000164");
  }

  @Test
  void singleMessageIsSentWithoutBundle() throws IOException {
    MessageBundle single = bundle("abc");
    assertThat(sent(framed(single))).isEqualTo("0000000003616263");
    try (InputStream stream = MessageBundle.MARSHALLER.stream(single)) {
      assertThat(stream.readAllBytes()).asString(StandardCharsets.US_ASCII).isEqualTo("abc");
      assertThat(stream.available()).isZero();
    }
  }

  @Test
  void framesWithoutTheMarkAreUnchanged() {
    ByteBuf zeros = Unpooled.buffer().writeZero(100);
    assertThat(sent(zeros)).isEqualTo("00".repeat(100));
    assertThat(sent(Unpooled.EMPTY_BUFFER)).isEmpty();
    assertThat(sent(Unpooled.buffer().writeZero(MessageBundle.HEADER_BYTES + 1))).hasSize(12);
  }
}

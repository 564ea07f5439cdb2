package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.netty.channel.DefaultEventLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Work that is in progress when the transport closes must not make Netty log a stack trace. */
@Timeout(60)
final class QuietCloseTest {
  private static final String NAME = "quiet-close";

  private final Logger netty = (Logger) LoggerFactory.getLogger("io.netty");
  private final ListAppender<ILoggingEvent> log =
      new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (event.getThreadName().contains(NAME)) {
            super.append(event);
          }
        }
      };
  private final CompletableFuture<Thread> blocked = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  @BeforeEach
  void recordLog() {
    log.start();
    netty.addAppender(log);
  }

  @AfterEach
  void stopRecording() {
    released.complete(null);
    netty.detachAppender(log);
  }

  /** One event loop accepts the connections, while the other is too busy to register its share before the transport closes. */
  @Test
  void connectionArrivesWhileClosing() throws Exception {
    List<Socket> callers = new ArrayList<>();
    NettyTransport transport =
        NettyTransport.builder(NodeId.of(NAME))
            .bind(new InetSocketAddress("127.0.0.1", 0))
            .ioThreads(2)
            .build();
    try {
      transport.start(new RecordingInbound());
      // The loops are chosen round-robin, so the one after the listener's gets this task.
      assertThat(
              transport.execute(() -> {
                block();
                transport.close();
              }))
          .isTrue();
      blocked.get();
      for (int i = 0; i < 3; i++) {
        callers.add(new Socket("127.0.0.1", transport.localAddress().orElseThrow().getPort()));
      }
      // The end of the third connection shows that the second has been accepted.
      callers.get(2).setSoTimeout(30_000);
      callers.get(2).shutdownOutput();
      callers.get(2).getInputStream().readAllBytes();
      released.complete(null);
      blocked.get().join();
    } finally {
      transport.close();
      for (Socket caller : callers) {
        caller.close();
      }
    }

    assertThat(log.list).isEmpty();
  }

  @Test
  void lookupEndsAfterTheEventLoop() throws Exception {
    DefaultEventLoop loop = new DefaultEventLoop();
    HostResolver slow =
        name -> {
          block();
          return InetAddress.getLoopbackAddress();
        };
    try (AddressLookup lookup = new AddressLookup(NAME, slow)) {
      lookup.lookUp(InetSocketAddress.createUnresolved("peer", 1), loop).addListener(found -> {});
      blocked.get();
    }
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    released.complete(null);
    blocked.get().join();

    assertThat(log.list).isEmpty();
  }

  private void block() {
    blocked.complete(Thread.currentThread());
    released.join();
  }
}

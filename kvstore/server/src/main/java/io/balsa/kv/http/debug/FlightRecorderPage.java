package io.balsa.kv.http.debug;

import io.balsa.kv.http.HttpExchange;
import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.http.HttpReply;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.text.ParseException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.jfr.FlightRecorder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the JVM for the given number of seconds, then sends the Flight Recorder file. Makes one recording at a time.
 * Thread-safe; file access runs on the given executor.
 */
final class FlightRecorderPage implements HttpHandler {
  private static final Logger log = LoggerFactory.getLogger(FlightRecorderPage.class);

  private static final int SECONDS_DEFAULT = 30;
  private static final int SECONDS_MAX = 600;
  private static final int CHUNK_BYTES = 64 << 10;

  private final Executor threads;
  private final AtomicBoolean isBusy = new AtomicBoolean();

  FlightRecorderPage(Executor threads) {
    this.threads = threads;
  }

  @Override
  public void handle(HttpExchange exchange) {
    int seconds = seconds(exchange);
    if (seconds < 1 || seconds > SECONDS_MAX) {
      exchange.respond(
          HttpReply.text(
              HttpResponseStatus.BAD_REQUEST, "seconds must be from 1 to " + SECONDS_MAX + "\n"));
    } else if (!FlightRecorder.isAvailable()) {
      exchange.respond(
          HttpReply.text(
              HttpResponseStatus.NOT_IMPLEMENTED, "this Java runtime has no Flight Recorder\n"));
    } else if (isBusy.compareAndSet(false, true)) {
      threads.execute(() -> record(exchange, seconds));
    } else {
      exchange.respond(
          HttpReply.text(
              HttpResponseStatus.SERVICE_UNAVAILABLE, "another recording is in progress\n"));
    }
  }

  private static int seconds(HttpExchange exchange) {
    List<String> given = exchange.parameters().getOrDefault("seconds", List.of());
    try {
      return given.isEmpty() ? SECONDS_DEFAULT : Integer.parseInt(given.get(0));
    } catch (NumberFormatException e) {
      return 0;
    }
  }

  private void record(HttpExchange exchange, int seconds) {
    Profile recording;
    try {
      recording = Profile.start();
    } catch (IOException | ParseException | RuntimeException e) {
      fail(exchange, e);
      return;
    }
    log.info("started a Flight Recorder recording of {} s, requested at /debug/jfr", seconds);
    CompletableFuture<Void> timePassed =
        CompletableFuture.runAsync(
            () -> {}, CompletableFuture.delayedExecutor(seconds, TimeUnit.SECONDS));
    var _ =
        CompletableFuture.anyOf(timePassed, exchange.clientDisconnected())
            .thenRunAsync(() -> send(exchange, recording), threads)
            .exceptionally(failure -> { // The executor has been closed.
              finish(recording, null);
              return null;
            });
  }

  private void send(HttpExchange exchange, Profile recording) {
    try {
      InputStream file = recording.stop();
      exchange.beginStream(HttpResponseStatus.OK, "application/octet-stream");
      sendNext(exchange, recording, file);
    } catch (IOException | RuntimeException e) {
      finish(recording, null);
      fail(exchange, e);
    }
  }

  /** Sends the next chunk of the file. Continues when the socket has accepted the chunk. */
  private void sendNext(HttpExchange exchange, Profile recording, InputStream file) {
    byte[] chunk;
    try {
      chunk = file.readNBytes(CHUNK_BYTES);
    } catch (IOException e) {
      log.error("can't read the Flight Recorder file; the client receives an incomplete file", e);
      chunk = new byte[0];
    }
    if (chunk.length == 0) {
      exchange.endStream();
      finish(recording, file);
      return;
    }
    var _ =
        exchange
            .write(Unpooled.wrappedBuffer(chunk))
            .thenRunAsync(() -> sendNext(exchange, recording, file), threads)
            .exceptionally(disconnected -> {
              finish(recording, file);
              return null;
            });
  }

  private void finish(Profile recording, @Nullable InputStream file) {
    try (recording) {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      log.debug("can't close the recording", e);
    } finally {
      isBusy.set(false);
    }
  }

  private void fail(HttpExchange exchange, Exception e) {
    isBusy.set(false);
    log.error("the Flight Recorder recording failed", e);
    exchange.respond(
        HttpReply.text(HttpResponseStatus.INTERNAL_SERVER_ERROR, "can't record: " + e + "\n"));
  }
}

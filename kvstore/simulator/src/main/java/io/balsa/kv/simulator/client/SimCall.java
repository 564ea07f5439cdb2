package io.balsa.kv.simulator.client;

import com.google.protobuf.Message;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.member.SimMember;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One call to one member, without retries, as its client sees it. */
public final class SimCall {

  private final Clients clients;
  private final SimClient client;
  private final SimMember member;
  private final Rpc rpc;
  private final Receiver<Message> receiver;
  private final @Nullable String user;
  private final @Nullable String token;
  private final Deque<Runnable> unread = new ArrayDeque<>(2);

  /** The member's side of this call; null if the member's port was closed. */
  private @Nullable SimTransport transport;

  private @Nullable Message request;
  private @Nullable CallStatus status;
  private int pauses;
  private boolean isDisturbed;

  SimCall(
      Clients clients, SimClient client, SimMember member, Rpc rpc, Receiver<Message> receiver) {
    this.clients = clients;
    this.client = client;
    this.member = member;
    this.rpc = rpc;
    this.receiver = receiver;
    this.user = client.user();
    this.token = client.token();
  }

  void start() {
    Optional<Dispatcher> port = member.dispatcher();
    if (port.isPresent()) {
      transport = new SimTransport(clients, this, member.process().orElseThrow(), port.get());
    } else {
      clients.world().after(clients.faults().delayNanos(), () -> close(Statuses.NOT_CONNECTED));
    }
    clients.report(oracle -> oracle.onStart(this));
  }

  public void send(Message message) {
    request = message;
    if (transport != null && isOpen()) {
      transport.request(message);
    }
  }

  public void halfClose() {
    if (transport != null && isOpen()) {
      transport.halfClose();
    }
  }

  /** Ends the call without telling its receiver. The member learns of it after a delay. Idempotent. */
  public void cancel() {
    if (isOpen()) {
      resetStream();
      end(Statuses.CANCELLED);
    }
  }

  /** Ends the call with DEADLINE_EXCEEDED, unless it has ended. */
  public void expire() {
    if (isOpen()) {
      resetStream();
      close(Statuses.DEADLINE);
    }
  }

  private void resetStream() {
    if (transport != null) {
      transport.cancel();
    }
  }

  /** Leaves responses unread until a matching {@link #resumeReading}, which exerts back-pressure on the member. */
  public void stopReading() {
    isDisturbed = true;
    pauses++;
  }

  public void resumeReading() {
    pauses--;
    read();
  }

  public void stopReadingFor(long nanos) {
    stopReading();
    clients.world().after(nanos, this::resumeReading);
  }

  void onDisturbed() {
    isDisturbed = true;
  }

  void receive(Message response) {
    if (clients.faults().stalls()) {
      stopReadingFor(clients.faults().durationNanos());
    }
    unread.add(() -> {
      Objects.requireNonNull(transport).onRead(response);
      clients.report(oracle -> oracle.onResponse(this, response));
      receiver.onResponse(response);
    });
    read();
  }

  void receive(CallStatus last) {
    unread.add(() -> close(last));
    read();
  }

  private void read() {
    while (isOpen() && pauses == 0 && !unread.isEmpty()) {
      unread.remove().run();
    }
  }

  private void close(CallStatus last) {
    if (isOpen()) {
      end(last);
      client.onClose(this, last);
      receiver.onClose(last);
    }
  }

  private void end(CallStatus last) {
    status = last;
    clients.report(oracle -> oracle.onEnd(this, last));
  }

  public boolean isOpen() {
    return status == null;
  }

  /** Returns whether the client doesn't know if the call has an effect. */
  public boolean isOutcomeUnknown() {
    return status == null || Statuses.isOutcomeUnknown(rpc, status);
  }

  /** Returns whether the connection broke or the client stopped reading, so that a delay isn't the member's fault. */
  public boolean isDisturbed() {
    return isDisturbed;
  }

  /** Returns whether the member still keeps the call and its unsent responses in memory. */
  public boolean isHeldByMember() {
    return transport != null && transport.isHeld();
  }

  public Rpc rpc() {
    return rpc;
  }

  public SimMember member() {
    return member;
  }

  public SimClient client() {
    return client;
  }

  /** Returns the user of the client's password or certificate; null for an anonymous client. */
  public @Nullable String user() {
    return user;
  }

  public @Nullable String token() {
    return token;
  }

  /** Returns the request that was sent last. */
  public Message request() {
    return Objects.requireNonNull(request, "the call has sent no request");
  }

  @Override
  public String toString() {
    return rpc.method() + " of " + client.name() + " at " + member.name();
  }
}

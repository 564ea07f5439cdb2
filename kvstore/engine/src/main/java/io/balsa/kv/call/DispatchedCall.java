package io.balsa.kv.call;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.WireMessage;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.ResponseMemory;
import io.balsa.kv.state.auth.AuthState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of a call between its transport and its handler. Passes each message through the checks of the
 * {@link Dispatcher}. No request is pulled before the call is admitted, so a call that waits needs no queue. Thread-safe.
 */
final class DispatchedCall implements BidiCall<Message, Object>, CallTransport.Listener {
  private static final Runnable NOTHING = () -> {};
  private static final CallStatus CANCELLED = CallStatus.of(KvError.REQUEST_CANCELED);

  private final Dispatcher dispatcher;
  private final Rpc rpc;
  private final Access access;
  private final CallTransport transport;
  private final Credentials credentials;
  private final ResponseMemory memory;
  private final CallObserver.Events[] observers;
  private final CallUsage usage;
  private final long startNanos;

  /** The single request. Only kept while a further check needs it, because it may be large. */
  private volatile @Nullable Message request;

  private volatile @Nullable Caller caller;
  private volatile ClientId client;
  private volatile @Nullable Consumer<Message> receiver;
  private volatile @Nullable Runnable readyAction;

  /** The memory of the latest decoded request, if it needs any. */
  private volatile MemoryBudget.@Nullable Reservation decoded;

  /** Set if the single request had to wait for memory. Completes when it has been decoded. */
  private volatile @Nullable CompletableFuture<Void> decoding;

  /** The size of the latest request. */
  private volatile int requestBytes;

  /** The latest asynchronous work of this call, which may continue and keep its memory after the call has ended. */
  private volatile @Nullable CompletableFuture<?> work;

  // Whether input above EncodedRequest.UNCOUNTED_BYTES needs an authenticated user. A thread that
  // sets this field or {@code hasLargeInput}, and finds the other one set, checks that the call has
  // a user.
  private volatile boolean checksLargeInput;
  private volatile boolean hasLargeInput;

  /** Whether the single request has stopped waiting for a permission that this member may not know yet. */
  private volatile boolean isAdmitted;

  /** Written while holding the lock, which also serializes the responses. */
  private volatile boolean isClosed;

  // The actions to run at the half-close and at the end of the call. Each field is null once its
  // event has happened. Guarded by this.
  private @Nullable Runnable halfCloseAction = NOTHING;
  private @Nullable List<Runnable> endActions = new ArrayList<>(1);

  /** The memory of the headers and requests. Guarded by this until the call ends. */
  private final List<MemoryBudget.Reservation> reservations = new ArrayList<>(0);

  /** The number of a stream's requests minus the number of its responses. Guarded by this. */
  private long unanswered;

  DispatchedCall(Dispatcher dispatcher, Rpc rpc, CallTransport transport) {
    this.dispatcher = dispatcher;
    this.rpc = rpc;
    this.access = rpc.access();
    this.transport = transport;
    this.credentials = Credentials.of(transport);
    this.memory =
        new ResponseMemory(
            dispatcher.memory().responses(), transport.connection().responseCopies());
    this.usage = new CallUsage(dispatcher.load(), rpc);
    this.client = transport.connection().peer();
    this.startNanos = dispatcher.runtime().nanoTime();
    this.observers = new CallObserver.Events[dispatcher.observers().size()];
    for (int i = 0; i < observers.length; i++) {
      observers[i] = dispatcher.observers().get(i).onStart(rpc, transport);
    }
  }

  Rpc rpc() {
    return rpc;
  }

  Access access() {
    return access;
  }

  void setCaller(@Nullable Caller user) {
    caller = user;
    if (user != null) {
      chargeTo(user);
    }
  }

  /** Makes this call count towards the user's load and limits. Grants no permission. */
  void chargeTo(Caller user) {
    client = new ClientId(user.getUser(), transport.connection().peer().host());
  }

  void onAdmitted() {
    isAdmitted = true;
  }

  /** Throws if the client lacks the certificate that the client port requires, and no login can stand in for it. */
  void requireProtection(AuthState now) {
    if (transport.lacksCertificate() && !now.enabled() && access.kind() != Access.Kind.OPEN) {
      throw new CallException(
          Code.PERMISSION_DENIED,
          "etcdserver: this member requires a client certificate; without one, this URL serves"
              + " only users who have logged in, but authentication is disabled");
    }
  }

  /** Fails the call if its client may no longer receive its responses. */
  void checkAccess() {
    run(() -> {
      requireProtection(dispatcher.auth().state());
      Message single = request;
      if (isAdmitted && single != null) {
        dispatcher.authorize(this, single);
      }
    });
  }

  /** Runs a step when a future has completed. Fails the call if either fails. */
  void after(CompletableFuture<?> future, Runnable step) {
    var _ =
        future.whenComplete((result, failure) -> {
          if (failure == null) {
            run(step);
          } else {
            fail(failure);
          }
        });
  }

  /** Cancels the future if this call ends first. Otherwise, the result completes on the call's event loop. */
  CompletableFuture<Void> whileOpen(CompletableFuture<Void> future) {
    onEnd(() -> future.cancel(false));
    return future.thenRunAsync(NOTHING, Objects.requireNonNullElse(loop(), Runnable::run));
  }

  /** Like {@link #after}, for work that keeps this call in memory even if it ends. */
  void afterWork(CompletableFuture<?> future, Runnable step) {
    work = future;
    after(future, step);
  }

  /** Opens a reservation that lasts as long as the call and its work. */
  MemoryBudget.Reservation openReservation(MemoryBudget budget) {
    MemoryBudget.Reservation reservation = budget.open();
    synchronized (this) {
      if (endActions != null) {
        reservations.add(reservation);
        return reservation;
      }
    }
    reservation.close();
    return reservation;
  }

  /** Runs a step unless the call is closed. Fails the call if the step throws. */
  void run(Runnable step) {
    try {
      if (!isClosed) {
        step.run();
      }
    } catch (RuntimeException | Error e) {
      fail(e); // Without a status, the client would wait forever.
    }
  }

  /**
   * From now on, accepts input above {@link EncodedRequest#UNCOUNTED_BYTES} only from an authenticated user. Throws if the call
   * has such input already, but no user.
   */
  void checkLargeInput() {
    checksLargeInput = true;
    identify();
  }

  /** Begins to accept requests. */
  void open() {
    checkLargeInput();
    if (rpc.has(Rpc.Trait.BIDI)) {
      dispatcher.handlers().run(Empty.getDefaultInstance(), this);
    } else {
      // Pull two, to detect a faulty client that sends a second request.
      transport.pull(2);
    }
  }

  /**
   * If the connection is still anonymous and this call has a user, reports that to the transport. Throws if the call has large
   * input, but no user.
   */
  private void identify() {
    if (!transport.isAnonymous()) {
      return;
    }
    try {
      dispatcher.auth().requireUser(credentials);
      transport.onUser();
    } catch (KvException noUser) {
      if (hasLargeInput) {
        // If the RPC needs a user, report the authentication error, because clients renew their
        // token only after that error.
        throw access.kind() == Access.Kind.OPEN ? KvError.REQUEST_TOO_LARGE.exception() : noUser;
      }
    }
  }

  @Override
  public boolean acceptsLargeInput() {
    hasLargeInput = true;
    if (checksLargeInput) {
      run(this::identify);
    }
    return !isClosed;
  }

  @Override
  public void onRequest(EncodedRequest encoded) {
    run(() -> reserveAndAccept(encoded));
  }

  private void reserveAndAccept(EncodedRequest encoded) {
    if (request != null || decoding != null) {
      throw new CallException(Code.INTERNAL, "Too many requests");
    }
    int elements = encoded.elements();
    dispatcher.requestLimit().checkElements(rpc, elements);
    dispatcher.requestLimit().checkSize(encoded.size());
    long bytes = encoded.decodedBytes(elements);
    if (Math.max(bytes, encoded.size()) > EncodedRequest.UNCOUNTED_BYTES && !acceptsLargeInput()) {
      return;
    }
    if (bytes <= EncodedRequest.UNCOUNTED_BYTES || decodedMemory().tryExtend(bytes)) {
      accept(encoded);
    } else if (encoded.isUnreserved() || rpc.has(Rpc.Trait.BIDI)) {
      throw new LimitException(Reason.TOO_MANY_LARGE_REQUESTS);
    } else {
      Executor thread = Objects.requireNonNullElse(loop(), Runnable::run);
      decoding =
          decodedMemory().exchange(bytes).thenRunAsync(() -> run(() -> accept(encoded)), thread);
    }
  }

  private MemoryBudget.Reservation decodedMemory() {
    MemoryBudget.Reservation current = decoded;
    if (current == null) {
      current = openReservation(dispatcher.memory().decodedRequests());
      decoded = current;
    }
    return current;
  }

  private void accept(EncodedRequest encoded) {
    Message message = encoded.decode(rpc.has(Rpc.Trait.WRITE));
    for (CallObserver.Events observer : observers) {
      observer.onRequest(message);
    }
    if (!rpc.has(Rpc.Trait.BIDI)) {
      usage.onSingleRequest(message, encoded.size());
    }
    dispatcher.checkRequest(this, message);
    requestBytes = encoded.size();
    if (!rpc.isUnary()) {
      synchronized (this) {
        unanswered++;
      }
    }
    Consumer<Message> stream = receiver;
    if (stream != null) {
      usage.onStreamedRequest(client, message);
      stream.accept(message);
    } else {
      request = message;
    }
  }

  @Override
  public void onHalfClose() {
    CompletableFuture<Void> pending = decoding;
    if (pending != null) {
      after(pending, this::handleSingleRequest);
    } else {
      run(rpc.has(Rpc.Trait.BIDI) ? takeHalfCloseAction() : this::handleSingleRequest);
    }
  }

  private synchronized Runnable takeHalfCloseAction() {
    Runnable action = Objects.requireNonNull(halfCloseAction, "the call was half-closed twice");
    halfCloseAction = null;
    return action;
  }

  private void handleSingleRequest() {
    Message single = request;
    if (single == null) {
      Code asInEtcd = rpc.isUnary() ? Code.UNKNOWN : Code.INTERNAL;
      throw new CallException(asInEtcd, "Half-closed without a request");
    }
    if (access.kind() != Access.Kind.READ) {
      request = null;
    }
    dispatcher.handle(this, single);
  }

  @Override
  public void receive(Consumer<Message> requests, Runnable halfClose) {
    receiver = requests;
    synchronized (this) {
      if (halfCloseAction != null) {
        halfCloseAction = halfClose;
        return;
      }
    }
    halfClose.run();
  }

  @Override
  public void pull(int requests) {
    MemoryBudget.Reservation previous = decoded;
    if (previous != null) {
      previous.set(0); // The handler is done with the previous request.
    }
    transport.pull(requests);
  }

  /** Answers a unary call. */
  void reply(CompletableFuture<?> response) {
    if (!response.isDone()) {
      onEnd(() -> response.cancel(false));
    }
    afterWork(
        response,
        () -> {
          send(response.join());
          complete();
        });
  }

  @Override
  public void send(Object response) {
    if (!rpc.isUnary() && rpc.isBlockable()) {
      run(() -> dispatcher.rateLimit().admit(client, false));
    }
    if (transport.lacksCertificate() && rpc.isLong()) {
      checkAccess();
    }
    if (access.kind() == Access.Kind.READ) {
      run(() -> dispatcher.authorize(this, Objects.requireNonNull(request)));
    }
    synchronized (this) {
      if (!isClosed) {
        unanswered = Math.max(0, unanswered - 1);
        observe(response);
        transport.send(response);
      }
    }
  }

  private void observe(Object response) {
    int bytes =
        response instanceof WireMessage wire
            ? wire.size()
            : ((Message) response).getSerializedSize();
    usage.onResponse(client, response, bytes);
    for (CallObserver.Events observer : observers) {
      observer.onResponse(bytes);
    }
  }

  @Override
  public void complete() {
    if (markClosed()) {
      close(CallStatus.OK, false);
    }
  }

  @Override
  public void fail(Throwable failure) {
    if (markClosed()) {
      CallStatus status = CallStatus.of(failure);
      boolean isRejected =
          dispatcher
              .memory()
              .rejections()
              .onFailure(
                  failure,
                  client,
                  () -> "a %s call of %s failed (%s)".formatted(rpc, client(), status.text()));
      close(status, isRejected);
    }
  }

  /**
   * Marks the call as closed, and returns false if it already was. The caller continues without the lock, because closing a
   * transport runs callbacks.
   */
  private synchronized boolean markClosed() {
    boolean wasOpen = !isClosed;
    isClosed = true;
    return wasOpen;
  }

  private void close(CallStatus status, boolean isRejected) {
    report(status, isRejected);
    transport.close(status);
  }

  private void report(CallStatus status, boolean isRejected) {
    usage.onClose(client, isRejected);
    long nanos = dispatcher.runtime().nanoTime() - startNanos;
    for (CallObserver.Events observer : observers) {
      observer.onClose(status, nanos);
    }
  }

  @Override
  public boolean isReady() {
    return !isClosed && transport.isReady();
  }

  @Override
  public void onReady(Runnable action) {
    readyAction = action;
  }

  @Override
  public void onReady() {
    Runnable action = readyAction;
    if (action != null) {
      run(action);
    }
  }

  @Override
  public void onConverted(long bytes) {
    memory.reservation().set(bytes);
  }

  @Override
  public void onEnd(Runnable action) {
    synchronized (this) {
      if (endActions != null) {
        endActions.add(action);
        return;
      }
    }
    action.run();
  }

  @Override
  public void onEnd() {
    boolean isCancelled = markClosed();
    if (isCancelled) {
      report(CANCELLED, false);
    }
    CompletableFuture<?> step = work;
    boolean hasWork = step != null && !step.isDone();
    List<Runnable> actions;
    long waitingRequests;
    synchronized (this) {
      actions = endActions;
      endActions = null;
      waitingRequests = isCancelled || rpc.has(Rpc.Trait.BIDI) ? unanswered : 0;
    }
    if (actions == null) {
      return;
    }
    request = null; // The transport may keep this object even longer.
    if (hasWork || waitingRequests > 0) {
      countAsCancelled(waitingRequests);
    } else {
      reservations.forEach(MemoryBudget.Reservation::close);
    }
    memory.release(); // Only now, or a waiting call would get the memory that was just retained.
    actions.forEach(Runnable::run);
  }

  /**
   * Counts this call among the {@link CancelledCalls}. Reserves the request's memory for that time, because the transport
   * releases its own reservation now.
   */
  private void countAsCancelled(long waitingRequests) {
    ClientMemory budgets = dispatcher.memory();
    retain(budgets.requests(), transport.retainedBytes(requestBytes));
    if (rpc.has(Rpc.Trait.RENEWAL)) {
      retain(
          budgets.responses(), Math.min(waitingRequests, BidiCall.WINDOW) * BidiCall.REQUEST_BYTES);
    }
    List<MemoryBudget.Reservation> open = List.copyOf(reservations);
    var _ =
        dispatcher
            .cancelled()
            .add(rpc)
            .thenRun(() -> open.forEach(MemoryBudget.Reservation::close));
  }

  private void retain(MemoryBudget budget, long bytes) {
    if (bytes > EncodedRequest.UNCOUNTED_BYTES) {
      MemoryBudget.Reservation retained = budget.open();
      retained.set(bytes);
      reservations.add(retained);
    }
  }

  @Override
  public @Nullable Caller caller() {
    return caller;
  }

  @Override
  public Credentials credentials() {
    return credentials;
  }

  @Override
  public ClientId client() {
    return client;
  }

  @Override
  public @Nullable Executor loop() {
    return transport.connection().loop();
  }

  @Override
  public ResponseMemory memory() {
    return memory;
  }

  @Override
  public boolean isClosed() {
    return isClosed;
  }
}

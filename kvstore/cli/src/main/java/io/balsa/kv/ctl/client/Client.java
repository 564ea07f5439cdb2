package io.balsa.kv.ctl.client;

import com.google.protobuf.Message;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.proto.ResponseHeader;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that all commands for a running cluster have, and the connection that they describe. Not thread-safe. */
public final class Client {
  private static final Duration RECONNECT_PAUSE = Duration.ofMillis(100);

  @Option(
      names = {"-w", "--write-out"},
      paramLabel = "FORMAT",
      description = "Output format: ${COMPLETION-CANDIDATES} (${DEFAULT-VALUE}).")
  private Printer.Format format = Printer.Format.simple;

  @Option(
      names = "--hex",
      fallbackValue = "true",
      description = "Show keys, values and ids as hexadecimal numbers.")
  private boolean isHex;

  @Option(
      names = "--command-timeout",
      paramLabel = "DURATION",
      description = "Time limit for connecting, and for each request (usually 5s).")
  private Optional<Duration> timeout = Optional.empty();

  @Mixin private Endpoint endpoint = new Endpoint();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  private @Nullable StoreClient store;

  /** Returns the output formats that the command supports. */
  public List<Printer.Format> formats() {
    Object type = command.userObject();
    Stream<AnnotatedElement> declarations =
        type instanceof Method method
            ? Stream.of(method, method.getDeclaringClass())
            : Stream.of(type.getClass());
    return declarations
        .filter(declaration -> declaration.isAnnotationPresent(OutputFormats.class))
        .findFirst()
        .map(declaration -> List.of(declaration.getAnnotation(OutputFormats.class).value()))
        .orElse(Printer.Format.OF_REPLIES);
  }

  /** @throws CtlException if the command doesn't support the chosen format */
  public void checkFormat() {
    if (!formats().contains(format)) {
      throw printer().unsupported();
    }
  }

  public Duration timeout() {
    return timeout.orElse(Duration.ofSeconds(5));
  }

  /**
   * Sets the call timeout of the clients created from now on, unless the user or an earlier call has set one. Returns whether it
   * did.
   */
  public boolean replaceDefaultTimeout(Duration limit) {
    boolean isDefault = timeout.isEmpty();
    timeout = timeout.or(() -> Optional.of(limit));
    return isDefault;
  }

  public Printer printer() {
    return new Printer(out(), format, isHex);
  }

  public void print(Reply reply) {
    printer().print(reply);
  }

  /** Prints a response that the format "simple" shows as one line, and returns the exit code of success. */
  public int confirm(Message response, ResponseHeader header, String line) {
    print(Reply.of(response, header).line(line));
    return 0;
  }

  /** Returns the output for text that isn't a response. */
  public PrintWriter out() {
    return command.commandLine().getOut();
  }

  public PrintWriter err() {
    return command.commandLine().getErr();
  }

  public InputStream in() {
    return invocation().in();
  }

  public Map<String, String> environment() {
    return invocation().environment();
  }

  /** Returns the arguments of this run as the user has typed them. */
  public List<String> originalArguments() {
    return command.root().commandLine().getParseResult().originalArgs();
  }

  public Invocation invocation() {
    return Invocation.of(command);
  }

  /** Lets the command wait at rate limits from now on. Each procedure that a refused call would leave half done needs this. */
  public void waitAtLimits() {
    endpoint.waitAtLimits(err());
    store = null;
  }

  /** Returns the client of the cluster. The first call connects and logs in. */
  public StoreClient store() {
    if (store == null) {
      StoreClient opened = connect(endpoint, endpoint.all());
      store = exitingWith(CtlException.NO_CONNECTION, () -> logIn(opened));
    }
    return store;
  }

  /** Returns a new client of the member at one of the {@link #endpoints}. */
  public StoreClient storeAt(String url) {
    return logIn(connect(endpoint, List.of(url)));
  }

  /** Returns a new client of one member that doesn't retry, and connects at its first call. The caller closes it. */
  public StoreClient pinnedTo(String url) {
    return endpoint.open(
        onClientPorts(List.of(url)), settings -> settings.withoutRetries().timeout(timeout()));
  }

  /** Like {@link #pinnedTo}, but never logs in. */
  public StoreClient anonymousAt(String url) {
    return endpoint
        .withoutLogin()
        .open(List.of(url), settings -> settings.withoutRetries().timeout(timeout()));
  }

  /** Returns a new client of another cluster. */
  public StoreClient storeOf(Endpoint other) {
    return logIn(connect(other, other.all()));
  }

  /**
   * Connects before the first request. Its time limit then doesn't include the TLS handshake, which takes seconds in a new
   * JVM on a slow machine, and a failure names the reason for each endpoint.
   */
  private StoreClient connect(Endpoint cluster, List<String> urls) {
    checkFormat(); // Before the command changes anything.
    StoreClient opened = cluster.open(onClientPorts(urls), settings -> settings.timeout(timeout()));
    invocation().atEnd(opened::close);
    try {
      long start = System.nanoTime();
      Map<String, Status> failures = opened.connect(timeout());
      // As etcdctl, keep trying until the timeout, because scripts call it right after they have
      // started a member.
      while (!failures.isEmpty()
          && Program.of(command).isEtcdTool()
          && System.nanoTime() - start < timeout().toNanos()) {
        Pause.of(RECONNECT_PAUSE);
        failures = opened.connect(timeout());
      }
      if (!failures.isEmpty()) {
        throw CallFailure.notConnected(failures).asRuntimeException();
      }
      return opened;
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  private List<String> onClientPorts(List<String> urls) {
    return urls.stream().map(url -> PeerEndpoints.toClientPort(url, environment())).toList();
  }

  private static StoreClient logIn(StoreClient store) {
    await(store.logIn());
    return store;
  }

  /** Waits for a call, and fails like a blocking stub. */
  public static <T> T await(Future<T> call) {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asRuntimeException();
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  private static StatusRuntimeException interrupted() {
    Thread.currentThread().interrupt();
    return Status.CANCELLED.withDescription("interrupted").asRuntimeException();
  }

  /** @param isCluster whether to return the URLs of all members instead of those that the user has set */
  public List<String> endpoints(boolean isCluster) {
    if (!isCluster) {
      return endpoint.all();
    }
    return store().members().stream()
        .flatMap(member -> member.getClientURLsList().stream())
        .toList();
  }

  /** Runs a call. If it fails, the process ends with this exit code instead of 1. */
  public static <T> T exitingWith(int exitCode, Supplier<T> call) {
    try {
      return call.get();
    } catch (StatusRuntimeException e) {
      throw new CtlException(exitCode, CallFailure.describe(e.getStatus()));
    }
  }
}

package io.balsa.kv.ctl.client;

import com.google.protobuf.Message;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import java.io.InputStream;
import java.io.PrintWriter;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that all commands for a running cluster have, and the connection that they describe. Not thread-safe. */
public final class Client {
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
      description = "Time limit for connecting, and for each request (5s).")
  private Duration timeout = Duration.ofSeconds(5);

  @Mixin private Endpoint endpoint = new Endpoint();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  private @Nullable Channel channel;

  /** Starts the time limit of a call when the call starts. A deadline of the stub would start with the stub. */
  private record TimeLimit(Duration timeout) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return next.newCall(
          method, options.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS));
    }
  }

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

  public Printer printer() {
    return new Printer(out(), format, isHex);
  }

  /** Prints a response that the format "simple" shows as one line, and returns the exit code of success. */
  public int confirm(Message response, ResponseHeader header, String line) {
    printer().print(Reply.of(response, header).line(line));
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

  private Invocation invocation() {
    return Invocation.of(command);
  }

  public Duration timeout() {
    return timeout;
  }

  /** Returns a stub for calls of limited duration. */
  public <S extends AbstractStub<S>> S stub(Function<Channel, S> service) {
    return limited(stream(service));
  }

  private <S extends AbstractStub<S>> S limited(S stub) {
    return stub.withInterceptors(new TimeLimit(timeout));
  }

  /** Returns a stub for streams and for calls that wait. */
  public <S extends AbstractStub<S>> S stream(Function<Channel, S> service) {
    if (channel == null) {
      checkFormat();
      ManagedChannel opened = connect(endpoint, endpoint.all());
      channel = exitingWith(CtlException.NO_CONNECTION, () -> endpoint.authenticated(opened));
    }
    return service.apply(channel);
  }

  /** Like {@link #stub}, but for the member at one of the {@link #endpoints}. */
  public <S extends AbstractStub<S>> S stubAt(String url, Function<Channel, S> service) {
    checkFormat();
    return limited(service.apply(endpoint.authenticated(connect(endpoint, List.of(url)))));
  }

  /** Call this method before the first request, so that a command with an unsupported format changes nothing. */
  private void checkFormat() {
    if (!formats().contains(format)) {
      throw printer().unsupported();
    }
  }

  private ManagedChannel connect(Endpoint cluster, List<String> urls) {
    ManagedChannel opened = Connector.connect(cluster, urls, timeout);
    invocation().atEnd(opened::shutdownNow);
    return opened;
  }

  /** Opens a connection to another cluster. */
  public Channel open(Endpoint other) {
    return other.authenticated(connect(other, other.all()));
  }

  /** @param isCluster whether to return the URLs of all members instead of those that the user has set */
  public List<String> endpoints(boolean isCluster) {
    if (!isCluster) {
      return endpoint.all();
    }
    return stub(ClusterGrpc::newBlockingStub)
        .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
        .getMembersList()
        .stream()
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

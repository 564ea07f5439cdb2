package io.balsa.kv.client;

import static java.util.stream.Collectors.joining;

import io.balsa.kv.api.HostAndPort;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Targets of gRPC channels to members. Unlike gRPC's own targets, they accept host names with an underscore, and the
 * name is resolved again after each lost connection instead of being cached for 30 s. Thread-safe.
 */
public final class MemberTarget {
  private static final String SCHEME = "balsa-member";
  private static final String SEPARATOR = ",";

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Provider());
  }

  private MemberTarget() {}

  /** Returns the target for {@code ManagedChannelBuilder.forTarget}. */
  public static String of(HostAndPort member) {
    return of(List.of(member));
  }

  /** Returns a target for a channel that connects to the first of these members that accepts the connection. */
  public static String of(List<HostAndPort> members) {
    String path = members.stream().map(HostAndPort::toString).collect(joining(SEPARATOR, "/", ""));
    try {
      return new URI(SCHEME, "", path, null).toString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("can't connect to " + members, e);
    }
  }

  private static final class Provider extends NameResolverProvider {
    @Override
    protected boolean isAvailable() {
      return true;
    }

    /** Lower than the default priority 5, so that other gRPC channels in this process don't use this scheme. */
    @Override
    protected int priority() {
      return 1;
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
    }

    @Override
    public Collection<Class<? extends SocketAddress>> getProducedSocketAddressTypes() {
      return Set.of(InetSocketAddress.class);
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
      if (!SCHEME.equals(target.getScheme())) {
        return null;
      }
      List<HostAndPort> members =
          Pattern.compile(SEPARATOR, Pattern.LITERAL)
              .splitAsStream(target.getPath().substring(1))
              .map(member -> parse(member, target))
              .toList();
      return new Resolver(members, args);
    }

    private static HostAndPort parse(String member, URI target) {
      return HostAndPort.parse(member)
          .orElseThrow(() -> new IllegalArgumentException(target + " has no host or no port"));
    }
  }

  /** Resolves host names on gRPC's executor for blocking calls. gRPC retries failed lookups with a back-off. */
  private static final class Resolver extends NameResolver {
    private final List<HostAndPort> members;
    private final SynchronizationContext context;
    private final Executor executor;

    // The following fields are accessed only in the synchronization context.
    private @Nullable Listener2 listener;
    private boolean isResolving;

    Resolver(List<HostAndPort> members, Args args) {
      this.members = members;
      this.context = args.getSynchronizationContext();
      Executor offload = args.getOffloadExecutor();
      this.executor = offload == null ? args.getScheduledExecutorService() : offload;
    }

    @Override
    public String getServiceAuthority() {
      return members.get(0).toString();
    }

    @Override
    public void start(Listener2 started) {
      listener = started;
      refresh();
    }

    @Override
    public void refresh() {
      if (!isResolving) {
        isResolving = true;
        executor.execute(this::resolve);
      }
    }

    private void resolve() {
      List<EquivalentAddressGroup> addresses = new ArrayList<>();
      Status failure = Status.UNAVAILABLE;
      for (HostAndPort member : members) {
        try {
          addresses.addAll(resolve(member));
        } catch (UnknownHostException e) {
          failure =
              Status.UNAVAILABLE
                  .withDescription("can't resolve the host name " + member.host())
                  .withCause(e);
        }
      }
      ResolutionResult result =
          ResolutionResult.newBuilder()
              .setAddressesOrError(
                  addresses.isEmpty()
                      ? StatusOr.fromStatus(failure)
                      : StatusOr.fromValue(addresses))
              .build();
      context.execute(() -> publish(result));
    }

    private List<EquivalentAddressGroup> resolve(HostAndPort member) throws UnknownHostException {
      // Each member's certificate contains only its own name.
      Attributes name =
          members.size() == 1
              ? Attributes.EMPTY
              : Attributes.newBuilder()
                  .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, member.toString())
                  .build();
      return Arrays.stream(InetAddress.getAllByName(member.host()))
          .map(address -> new InetSocketAddress(address, member.port()))
          .map(address -> new EquivalentAddressGroup(address, name))
          .toList();
    }

    private void publish(ResolutionResult result) {
      isResolving = false;
      if (listener != null) {
        Status unused = listener.onResult2(result);
      }
    }

    @Override
    public void shutdown() {
      listener = null;
    }
  }
}

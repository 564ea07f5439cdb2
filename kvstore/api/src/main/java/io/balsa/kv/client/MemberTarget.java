package io.balsa.kv.client;

import io.balsa.kv.api.HostAndPort;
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
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Targets of gRPC channels to members. Unlike gRPC's own targets, they accept host names with an underscore, and the
 * name is resolved again after each lost connection instead of being cached for 30 s. Thread-safe.
 */
final class MemberTarget {
  private static final String SCHEME = "balsa-member";

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Provider());
  }

  private MemberTarget() {}

  /** Returns the target for {@code ManagedChannelBuilder.forTarget}. */
  static String of(HostAndPort member) {
    try {
      return new URI(SCHEME, "", "/" + member, null).toString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("can't connect to " + member, e);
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
      return new Resolver(HostAndPort.parse(target.getPath().substring(1)).orElseThrow(), args);
    }
  }

  /** Resolves host names on gRPC's executor for blocking calls. gRPC retries failed lookups with a back-off. */
  private static final class Resolver extends NameResolver {
    private final HostAndPort member;
    private final SynchronizationContext context;
    private final Executor executor;

    // The following fields are accessed only in the synchronization context.
    private @Nullable Listener2 listener;
    private boolean isResolving;

    Resolver(HostAndPort member, Args args) {
      this.member = member;
      this.context = args.getSynchronizationContext();
      Executor offload = args.getOffloadExecutor();
      this.executor = offload == null ? args.getScheduledExecutorService() : offload;
    }

    @Override
    public String getServiceAuthority() {
      return member.toString();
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
      ResolutionResult result =
          ResolutionResult.newBuilder().setAddressesOrError(addresses()).build();
      context.execute(() -> publish(result));
    }

    private StatusOr<List<EquivalentAddressGroup>> addresses() {
      try {
        return StatusOr.fromValue(
            Arrays.stream(InetAddress.getAllByName(member.host()))
                .map(address -> new InetSocketAddress(address, member.port()))
                .map(EquivalentAddressGroup::new)
                .toList());
      } catch (UnknownHostException e) {
        String reason = "can't resolve the host name " + member.host();
        return StatusOr.fromStatus(Status.UNAVAILABLE.withDescription(reason).withCause(e));
      }
    }

    private void publish(ResolutionResult result) {
      isResolving = false;
      if (listener != null) {
        var _ = listener.onResult2(result);
      }
    }

    @Override
    public void shutdown() {
      listener = null;
    }
  }
}

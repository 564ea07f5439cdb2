package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.DowngradeInfo;
import io.balsa.kv.proto.DowngradeRequest;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.state.KvStateMachine;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Handles downgrade requests like etcd: the target must be the previous minor version, and only one downgrade can be
 * enabled at a time. A downgrade is only recorded and shown in every member's status. It changes no data, because all
 * versions of this server share one storage format. Thread-safe; no method blocks.
 */
final class DowngradeValidator {
  /** A semantic version with an optional patch level. */
  private static final Pattern VERSION =
      Pattern.compile("([0-9]{1,9})\\.([0-9]{1,9})(\\.[0-9]{1,9}(-[^+]*)?(\\+.*)?)?");

  private final RequestRouter router;
  private final KvStateMachine state;

  DowngradeValidator(RequestRouter router, KvStateMachine state) {
    this.router = router;
    this.state = state;
  }

  CompletableFuture<Void> handle(DowngradeRequest request, KvCommand.Builder command) {
    return switch (request.getAction()) {
      case VALIDATE -> validate(request.getVersion()).thenAccept(target -> {});
      case ENABLE -> validate(request.getVersion()).thenCompose(target -> enable(command, target));
      case CANCEL -> router.readBarrier().thenCompose(passed -> cancel(command));
      case UNRECOGNIZED -> failed(KvError.UNKNOWN_METHOD);
    };
  }

  /** Completes with the target version, whose patch level is set to 0. */
  private CompletableFuture<String> validate(String version) {
    Optional<String> target = withoutPatch(version);
    if (target.isEmpty()) {
      return failed(KvError.WRONG_DOWNGRADE_VERSION_FORMAT);
    }
    return router.readBarrier().thenCompose(passed -> judge(target.get()));
  }

  private CompletableFuture<String> judge(String target) {
    if (!target.equals(oneMinorBefore(ServerVersion.CLUSTER))) {
      return failed(KvError.INVALID_DOWNGRADE_VERSION);
    }
    return state.downgrade().getEnabled()
        ? failed(KvError.DOWNGRADE_IN_PROGRESS)
        : CompletableFuture.completedFuture(target);
  }

  private CompletableFuture<Void> enable(KvCommand.Builder command, String target) {
    return propose(
        command.setDowngrade(DowngradeInfo.newBuilder().setEnabled(true).setTargetVersion(target)));
  }

  private CompletableFuture<Void> cancel(KvCommand.Builder command) {
    return state.downgrade().getEnabled()
        ? propose(command.setDowngrade(DowngradeInfo.getDefaultInstance()))
        : CompletableFuture.completedFuture(null);
  }

  private CompletableFuture<Void> propose(KvCommand.Builder command) {
    return router
        .propose(command)
        .thenApply(result -> CommandResults.of(result, CommandDone.class))
        .thenAccept(done -> {});
  }

  private static Optional<String> withoutPatch(String version) {
    Matcher parts = VERSION.matcher(version);
    return parts.matches()
        ? Optional.of(version(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2))))
        : Optional.empty();
  }

  private static String oneMinorBefore(String version) {
    String[] parts = version.split("\\.", -1);
    return version(Long.parseLong(parts[0]), Long.parseLong(parts[1]) - 1);
  }

  private static String version(long major, long minor) {
    return major + "." + minor + ".0";
  }

  private static <T> CompletableFuture<T> failed(KvError error) {
    return CompletableFuture.failedFuture(error.exception());
  }
}

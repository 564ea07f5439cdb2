package io.balsa.kv.ctl.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.RangeScan;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Endpoint;
import io.balsa.kv.ctl.client.EtcdRelease;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.raft.runtime.ThreadRuntime;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl make-mirror} copies keys to another cluster, and then each of their changes, until it is interrupted. */
@Command(
    name = "make-mirror",
    description =
        "Copies keys to another cluster, and then each of their changes, until it is interrupted.",
    footer = {
      "",
      "Run it near the other cluster, because it waits for that cluster after each revision.",
      "",
      "Prints the number of copied changes every 30 seconds. To move a whole cluster with its history and"
          + " leases, use 'balsactl standby' instead."
    })
public final class MakeMirrorCommand implements Callable<Integer> {
  private static final int REPORT_SECONDS = 30;
  private static final int PAGE_KEYS = 50;
  private static final Duration TALLY_PAUSE = Duration.ofSeconds(30);

  /** The size at which a batch of mirrored keys is sent. It is below the request limit, which is 1.5 MiB by default. */
  private static final int TXN_BYTES = 1 << 20;

  @Parameters(paramLabel = "URL", description = "Client URL of the other cluster.")
  private String destination = "";

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Copy only keys that start with this prefix.")
  private String prefix = "";

  @Option(
      names = "--rev",
      paramLabel = "REVISION",
      description = "Copy only the changes since this revision.")
  private long revision;

  @Option(
      names = "--max-txn-ops",
      paramLabel = "N",
      description = "Maximum number of operations in a transaction (${DEFAULT-VALUE}).")
  private int operationsMax = 128;

  @Option(
      names = "--dest-prefix",
      paramLabel = "PREFIX",
      description = "Prefix that replaces --prefix in the other cluster.")
  private String destinationPrefix = "";

  @Option(names = "--no-dest-prefix", description = "Remove --prefix from the keys.")
  private boolean removesPrefix;

  @Option(
      names = "--dest-cacert",
      paramLabel = "FILE",
      description = "Like --cacert, for the other cluster.")
  private String trustedCa = "";

  @Option(
      names = "--dest-cert",
      paramLabel = "FILE",
      description = "Like --cert, for the other cluster.")
  private String certificate = "";

  @Option(
      names = "--dest-key",
      paramLabel = "FILE",
      description = "Like --key, for the other cluster.")
  private String key = "";

  @Option(
      names = "--dest-insecure-transport",
      fallbackValue = "true",
      description = "Like --insecure-transport, for the other cluster.")
  private boolean isPlaintext = true;

  @Option(
      names = "--dest-user",
      paramLabel = "NAME[:PASSWORD]",
      description = "Like --user, for the other cluster.")
  private String user = "";

  @Option(
      names = "--dest-password",
      paramLabel = "PASSWORD",
      description = "Like --password, for the other cluster.")
  private String password = "";

  @Mixin private Client client = new Client();

  private final AtomicLong copied = new AtomicLong();

  @Override
  public Integer call() throws InterruptedException {
    if (removesPrefix && !destinationPrefix.isEmpty()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS, "--dest-prefix and --no-dest-prefix exclude each other");
    }
    Endpoint mirror = endpoint();
    mirror.waitAtLimits(client.err());
    client.waitAtLimits();
    KVGrpc.KVBlockingStub target = client.storeOf(mirror).kv();
    try (ThreadRuntime runtime = new ThreadRuntime()) {
      runtime
          .lane("report")
          .repeat(
              Duration.ofSeconds(REPORT_SECONDS), () -> client.printer().line(copied.toString()));
      KeySpan span = KeySpan.ofPrefix(ByteText.encode(prefix));
      long next = revision > 1 ? revision : copyKeys(span, target) + 1;
      follow(span, next, target);
    }
    return 0;
  }

  private Endpoint endpoint() {
    List<String> options = new ArrayList<>(List.of("--endpoints=" + destination));
    add(options, "--cacert", trustedCa);
    add(options, "--cert", certificate);
    add(options, "--key", key);
    add(options, "--user", user);
    add(options, "--password", password);
    options.add("--insecure-transport=" + isPlaintext);
    return Endpoint.of(options);
  }

  private static void add(List<String> options, String name, String value) {
    if (!value.isEmpty()) {
      options.add(name + "=" + value);
    }
  }

  /** Copies the existing keys to the target cluster, and returns the source revision at which they were read. */
  private long copyKeys(KeySpan span, KVGrpc.KVBlockingStub target) {
    RangeScan keys = client.store().scan(span.range().setLimit(PAGE_KEYS).build());
    Batch batch = new Batch(target);
    while (keys.hasNext()) {
      batch.add(put(keys.next()));
    }
    batch.commit();
    return keys.revision();
  }

  private void follow(KeySpan span, long from, KVGrpc.KVBlockingStub target)
      throws InterruptedException {
    Optional<KeyTally> tally =
        omitsDeletions()
            ? Optional.of(new KeyTally(at -> count(span, at), from - 1))
            : Optional.empty();
    WatchQueue changes =
        client.store().watchQueue(span.watch().setStartRevision(from).setFragment(true).build());
    Batch batch = new Batch(target);
    long last = 0;
    long checkedNanos = System.nanoTime();
    boolean isAmidRevision = false;
    while (true) {
      if (!isAmidRevision && System.nanoTime() - checkedNanos >= TALLY_PAUSE.toNanos()) {
        tally.ifPresent(KeyTally::check);
        checkedNanos = System.nanoTime();
      }
      WatchResponse response = changes.poll(TALLY_PAUSE);
      if (response == null) {
        continue;
      }
      if (response.getCanceled()) {
        throw new CtlException(
            response.getCompactRevision() > 0
                ? "the history before revision %d was compacted: start again"
                    .formatted(response.getCompactRevision())
                : response.getCancelReason());
      }
      for (Event event : response.getEventsList()) {
        if (event.getKv().getModRevision() != last) {
          batch.commit(); // A key may change again in the next revision.
          last = event.getKv().getModRevision();
        }
        tally.ifPresent(keys -> keys.add(event));
        batch.add(
            event.getType() == Event.EventType.PUT
                ? put(event.getKv())
                : RequestOp.newBuilder()
                    .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder().setKey(renamed(event.getKv().getKey())))
                    .build());
      }
      isAmidRevision = response.getFragment();
      if (!isAmidRevision) {
        batch.commit();
      }
    }
  }

  private boolean omitsDeletions() {
    try {
      return EtcdRelease.omitsCompactedDeletions(client.store().status().getVersion());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      return false; // The old releases answer every user.
    }
  }

  private long count(KeySpan span, long at) {
    return client
        .store()
        .kv()
        .range(span.range().setRevision(at).setCountOnly(true).build())
        .getCount();
  }

  private RequestOp put(KeyValue kv) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(renamed(kv.getKey())).setValue(kv.getValue()))
        .build();
  }

  private ByteString renamed(ByteString original) {
    ByteString from = ByteText.encode(prefix);
    String to = removesPrefix || !destinationPrefix.isEmpty() ? destinationPrefix : prefix;
    return ByteText.encode(to).concat(original.substring(from.size()));
  }

  /** Operations that are sent as one transaction. */
  private final class Batch {
    private final KVGrpc.KVBlockingStub target;
    private TxnRequest.Builder txn = TxnRequest.newBuilder();
    private int bytes;

    Batch(KVGrpc.KVBlockingStub target) {
      this.target = target;
    }

    void add(RequestOp operation) {
      int size = operation.getSerializedSize();
      if (txn.getSuccessCount() == operationsMax || bytes + size > TXN_BYTES) {
        commit();
      }
      txn.addSuccess(operation);
      bytes += size;
    }

    void commit() {
      if (txn.getSuccessCount() > 0) {
        var _ = target.txn(txn.build());

        copied.addAndGet(txn.getSuccessCount());
        txn = TxnRequest.newBuilder();
        bytes = 0;
      }
    }
  }
}

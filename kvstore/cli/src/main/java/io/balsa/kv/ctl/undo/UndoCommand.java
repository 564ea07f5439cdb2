package io.balsa.kv.ctl.undo;

import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Iterators;
import com.google.common.primitives.Ints;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.backup.ArchiveOptions;
import io.balsa.kv.ctl.backup.MomentConverter;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.LineInput;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.MessageJson;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.undo.UndoRules.Action;
import io.balsa.kv.ctl.undo.UndoRules.OnConflict;
import io.balsa.kv.ctl.undo.UndoRules.Step;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.KeyChange;
import io.balsa.kv.server.config.JvmHeap;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl undo} shows how keys differ from an earlier moment, and writes the old values back. */
@Command(
    name = "undo",
    description = "Shows how keys differ from an earlier moment, and writes the old values back.",
    footer = {
      "",
      """
      A MOMENT is a revision, a time (2026-03-01T14:30:00Z) or an age (10m). The values come from the cluster's \
      history, or from its archive: with --from, or if the history has ended and the member's settings name one. A key has changed meanwhile if it was written after the preview or \
      after --until; without --until, if it exists and has changed more than once. After an interruption, repeat the \
      command with the options that it has printed.\
      """
    })
@OutputFormats({Printer.Format.simple, Printer.Format.json})
public final class UndoCommand implements Callable<Integer> {
  /**
   * The heap size is divided by this to limit the number of keys that are sorted in memory. A key really takes about a fifth of
   * it.
   */
  private static final int HEAP_BYTES_PER_KEY = 256;

  private static final int CACHED_LEASES_MAX = 20_000;

  @Option(names = "--prefix", paramLabel = "PREFIX", description = "The keys with this prefix.")
  private Optional<String> prefix = Optional.empty();

  @Option(
      names = "--kubernetes-namespace",
      paramLabel = "NAME",
      description =
          "Only this namespace and its objects, below --prefix (/registry/). If its deletion had begun at --to, goes back to before that.")
  private Optional<String> namespace = Optional.empty();

  @Option(
      names = "--to",
      required = true,
      paramLabel = "MOMENT",
      converter = MomentConverter.class,
      description = "The last good moment.")
  private Moment to = Moment.LATEST;

  @Option(
      names = "--until",
      paramLabel = "MOMENT",
      converter = MomentConverter.class,
      description = "The end of the accident. Later changes aren't undone.")
  private @Nullable Moment until;

  @Option(names = "--values", description = "Also show values, which may be secret.")
  private boolean showsValues;

  @Option(names = "--dry-run", description = "Only show the difference.")
  private boolean isDryRun;

  @Option(names = "--yes", description = "Don't ask for confirmation.")
  private boolean isConfirmed;

  @Mixin private ArchiveOptions archive = new ArchiveOptions();
  @Mixin private UndoRules rules = new UndoRules();
  @Mixin private Client client = new Client();
  @Spec private CommandSpec command = CommandSpec.create();

  private final Map<Action, Long> counts = new EnumMap<>(Action.class);

  @Override
  public Integer call() throws IOException {
    if (prefix.isEmpty() && namespace.isEmpty()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS, "set --prefix or --kubernetes-namespace");
    }
    client.waitAtLimits();
    String start = prefix.orElse(KubernetesNamespace.DEFAULT_PREFIX);
    start += namespace.isPresent() && !start.endsWith("/") ? "/" : "";
    try (UndoPlan plan =
        new UndoPlan(
            Invocation.of(command).temporaryDirectory(),
            Ints.saturatedCast(JvmHeap.bytesMax() / HEAP_BYTES_PER_KEY))) {
      String resumeOptions = preview(start, plan);
      if (plan.size() > 0 && (namespace.isPresent() || start.startsWith("/registry"))) {
        client
            .err()
            .println(
                "Stop every kube-controller-manager during the undo: it would replace objects that aren't back yet.");
      }
      if (!isDryRun) {
        execute(plan, resumeOptions);
      }
      return 0;
    } catch (StatusRuntimeException e) {
      if (StoreErrors.is(e, KvError.COMPACTED) && !archive.isNamed()) {
        throw new CtlException(
            "the cluster's history doesn't reach back that far: read the archive with --from");
      }
      throw e;
    }
  }

  /**
   * Compares the old and the current keys, and adds the necessary writes to the plan. Returns the command-line options with which
   * a later run continues this undo.
   */
  private String preview(String start, UndoPlan plan) throws IOException {
    KeySpan span = KeySpan.ofPrefix(ByteText.encode(start));
    KeysAt old = read(span, to);
    Optional<KeysAt> end = until == null ? Optional.empty() : Optional.of(read(span, until));
    if (old.revision() < 1 || end.orElse(old).revision() < old.revision()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS, "--to must be positive and not later than --until");
    }
    var probe = RangeRequest.newBuilder().setKey(span.key()).setCountOnly(true).build();
    long revision = client.store().kv().range(probe).getHeader().getRevision();
    KeysAt now = KeysAt.inHistory(client.store(), span, Moment.revision(revision));
    var only = namespace.map(name -> new KubernetesNamespace(start, name));
    if (only.isPresent()) {
      old = beforeDeletion(only.get(), span, old, now);
    }
    List<Iterator<KeyValue>> states = new ArrayList<>();
    for (KeysAt at : Stream.concat(Stream.of(old, now), end.stream()).toList()) {
      states.add(
          Iterators.filter(
              at.keys(span).iterator(), kv -> only.isEmpty() || only.get().contains(kv.getKey())));
    }
    Map<Long, Boolean> leases =
        CacheBuilder.newBuilder().maximumSize(CACHED_LEASES_MAX).<Long, Boolean>build().asMap();
    LongPredicate isAlive = id -> leases.computeIfAbsent(id, this::isAlive);
    Progress compared = new Progress(client.err(), "keys compared");
    KeyMerge.forEach(
        states,
        key -> {
          rules.decide(key, isAlive).ifPresent(step -> add(step, plan));
          compared.increment();
        });

    StringJoiner text = new StringJoiner(", ").setEmptyValue("nothing to undo");
    Map<String, Long> json = new LinkedHashMap<>(Map.of("revision", old.revision()));
    counts.forEach((action, count) -> text.add(count + " " + action.text));
    counts.forEach((action, count) -> json.put(action.name().toLowerCase(Locale.ROOT), count));
    client.printer().print("back to revision " + old.revision() + ": " + text + "\n", json);
    if (counts.isEmpty()) {
      client.err().println("If you expected changes, set --to to a moment before the mistake.");
    }
    String untilOption = end.map(at -> " --until=" + at.revision()).orElse("");
    return "--to=%d%s --resume=%d"
        .formatted(old.revision(), untilOption, rules.resumed.orElse(revision));
  }

  /** Returns the keys directly before the namespace's deletion, if that had begun at the chosen moment. */
  private KeysAt beforeDeletion(KubernetesNamespace only, KeySpan span, KeysAt chosen, KeysAt now)
      throws IOException {
    KeysAt at = chosen;
    // A namespace that was created later isn't replaced with an older one of its name.
    if (at.get(only.key()).isEmpty() && now.get(only.key()).isPresent()) {
      return at;
    }
    for (var step = deletionStep(only, at); step.isPresent(); step = deletionStep(only, at)) {
      if (at.equals(chosen)) {
        client
            .err()
            .printf(
                "The deletion of the namespace had begun by revision %d: going back to its beginning.%n",
                at.revision());
      }
      long earlier = step.get() - 1;
      Optional<KeysAt> rewound = at.rewind(earlier);
      at = rewound.isPresent() ? rewound.get() : read(span, Moment.revision(earlier));
    }
    return at;
  }

  /** Returns the revision of the latest change of the namespace's key, if this change is a part of its deletion. */
  private Optional<Long> deletionStep(KubernetesNamespace only, KeysAt at) {
    Optional<KeyValue> stored = at.get(only.key());
    if (stored.isEmpty()) {
      return at.lastChange(only.key()).map(KeyChange::getRevision);
    }
    return switch (KubernetesNamespace.phaseOf(stored.get().getValue())) {
      case ACTIVE -> Optional.empty();
      case TERMINATING -> Optional.of(stored.get().getModRevision());
      case UNREADABLE -> {
        client
            .err()
            .printf(
                "The namespace's value is encrypted or unknown, so its deletion may have begun before revision %d. If objects are missing below, set --to=%d.%n",
                at.revision(), stored.get().getModRevision() - 1);
        yield Optional.empty();
      }
    };
  }

  private KeysAt read(KeySpan span, Moment moment) throws IOException {
    if (!archive.isNamed()) {
      try {
        return KeysAt.inHistory(client.store(), span, moment);
      } catch (StatusRuntimeException e) {
        if (!StoreErrors.is(e, KvError.COMPACTED)
            || Invocation.of(command).memberArchive().isEmpty()) {
          throw e;
        }
        client.err().println("The cluster's history has ended: reading the member's archive.");
      }
    }
    var status = client.store().admin().clusterStatus(ClusterStatusRequest.getDefaultInstance());
    List<String> ids =
        status.getMembersList().stream()
            .map(member -> member.getDetails().getBackup().getTimeline())
            .toList();
    for (String id : archive.open(command).timelineIds()) {
      if (ids.contains(id)) {
        return KeysAt.inArchive(
            archive.replay(command, archive.timelineOf(command, id, moment)), moment);
      }
    }
    throw new CtlException(
        "the archive doesn't hold the history of this cluster: check --from and --endpoints");
  }

  private boolean isAlive(long lease) {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
    return client.store().leases().leaseTimeToLive(request).getTTL() >= 0;
  }

  private void add(Step step, UndoPlan plan) {
    counts.merge(step.action(), 1L, Long::sum);
    if (step.action().writes()) {
      // Write the keys in the order of their creation, so that a Kubernetes namespace precedes its
      // objects, and an owner its dependents.
      plan.add(step.wanted().map(KeyValue::getCreateRevision).orElse(0L), UndoWriter.guarded(step));
    }
    Printer printer = client.printer();
    String line = step.action().sign + " " + printer.text(step.key());
    if (showsValues) {
      line +=
          Stream.of(step.current(), step.wanted())
              .flatMap(Optional::stream)
              .map(kv -> printer.summary(kv.getValue()))
              .collect(Collectors.joining(" -> ", " = ", ""));
    }
    long lease = step.wanted().map(KeyValue::getLease).orElse(0L);
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("action", step.action().name().toLowerCase(Locale.ROOT));
    step.current().ifPresent(kv -> json.put("current", json(kv)));
    step.wanted().ifPresent(kv -> json.put("wanted", json(kv)));
    printer.print(line + (lease == 0 ? "" : " (with lease %016x)".formatted(lease)) + "\n", json);
  }

  private Object json(KeyValue kv) {
    return MessageJson.of(showsValues ? kv : kv.toBuilder().clearValue().build(), false);
  }

  private void execute(UndoPlan plan, String resumeOptions) throws IOException {
    if (counts.containsKey(Action.CONFLICT) && rules.onConflict == OnConflict.refuse) {
      throw new CtlException(
          "nothing was written, because keys (!) have changed meanwhile: set --on-conflict to skip or overwrite");
    }
    if (!isConfirmed && plan.size() > 0) {
      client.err().printf("Write %d keys? [y/N] ", plan.size()).flush();
      if (!new LineInput(client.in()).next().orElse("").matches("(?i)y|yes")) {
        throw new CtlException(
            CtlException.CANCELED, "nothing was written: answer y, or set --yes");
      }
    }
    if (plan.size() > 0) {
      client.err().println("If the undo is interrupted, repeat the command with " + resumeOptions);
    }
    long written = new UndoWriter(client, rules.onConflict, plan).write();
    client
        .printer()
        .print("wrote " + written + " of " + plan.size() + " keys\n", Map.of("written", written));
  }
}

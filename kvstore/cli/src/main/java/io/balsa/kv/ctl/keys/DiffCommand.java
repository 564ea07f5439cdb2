package io.balsa.kv.ctl.keys;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.RangeScan;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.MessageJson;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code balsactl diff}. */
@Command(
    name = "diff",
    description = "Shows which keys differ between two revisions.",
    footer = {
      "",
      "Each line starts with + for a new key, - for a deleted key, or ~ for a changed value. The history"
          + " before the last compaction can't be read."
    })
@OutputFormats({Printer.Format.simple, Printer.Format.json})
public final class DiffCommand implements Callable<Integer> {
  private static final int PAGE_KEYS = 1000;

  @Parameters(index = "0", paramLabel = "REVISION1", description = "Earlier revision.")
  private long from;

  @Parameters(
      index = "1",
      paramLabel = "REVISION2",
      description = "Later revision; 0 for the current one.")
  private long to;

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Compare only keys that start with this prefix.")
  private String prefix = "";

  @Mixin private Client client = new Client();

  private long added;
  private long changed;
  private long deleted;

  /** The states of a key; empty where the key doesn't exist. */
  private record Change(Optional<KeyValue> before, Optional<KeyValue> after) {}

  @Override
  public Integer call() {
    if (from <= 0 || to < 0 || (to > 0 && to < from)) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "REVISION1 must be positive and not later than REVISION2");
    }
    RangeScan after = keysAt(to);
    compare(keysAt(from), after);
    String summary =
        "%d added, %d changed, %d deleted from revision %d to %d%n"
            .formatted(added, changed, deleted, from, after.revision());
    client.printer().endList(isEmpty(), summary);
    return 0;
  }

  private boolean isEmpty() {
    return added + changed + deleted == 0;
  }

  private void print(Change change) {
    Printer printer = client.printer();
    printer.printElement(isEmpty(), describe(change, printer) + "\n", json(change));
    if (change.before.isEmpty()) {
      added++;
    } else if (change.after.isEmpty()) {
      deleted++;
    } else {
      changed++;
    }
  }

  private RangeScan keysAt(long revision) {
    RangeRequest.Builder keys = KeySpan.ofPrefix(ByteText.encode(prefix)).range().setKeysOnly(true);
    return client.store().scan(keys.setRevision(revision).setLimit(PAGE_KEYS).build());
  }

  /** Merges the two ordered sequences of keys, and prints those that differ. */
  private void compare(RangeScan before, RangeScan after) {
    KeyMerge.forEach(
        List.of(before, after),
        states -> {
          Optional<KeyValue> old = states.get(0);
          Optional<KeyValue> now = states.get(1);
          if (!old.map(KeyValue::getModRevision).equals(now.map(KeyValue::getModRevision))) {
            print(new Change(old.map(kv -> read(kv, before)), now.map(kv -> read(kv, after))));
          }
        });
  }

  private KeyValue read(KeyValue key, RangeScan scan) {
    var request = RangeRequest.newBuilder().setKey(key.getKey()).setRevision(scan.revision());
    return client.store().kv().range(request.build()).getKvs(0);
  }

  private static String describe(Change change, Printer printer) {
    KeyValue shown = change.after.or(change::before).orElseThrow();
    String sign = change.before.isEmpty() ? "+ " : change.after.isEmpty() ? "- " : "~ ";
    String old =
        change.before.isPresent() && change.after.isPresent()
            ? printer.summary(change.before.get().getValue()) + " -> "
            : "";
    return sign + printer.text(shown.getKey()) + " = " + old + printer.summary(shown.getValue());
  }

  private static Map<String, Object> json(Change change) {
    Map<String, Object> json = new LinkedHashMap<>();
    change.before.ifPresent(kv -> json.put("before", MessageJson.of(kv, false)));
    change.after.ifPresent(kv -> json.put("after", MessageJson.of(kv, false)));
    return json;
  }
}

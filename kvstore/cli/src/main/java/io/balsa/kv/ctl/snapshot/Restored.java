package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.server.MemberRestorer;
import io.balsa.kv.snapshot.StateSource;
import io.balsa.kv.state.StateFiles.History;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The outcome of a restore, in any of its spellings.
 *
 * @param member empty after a dry run
 * @param source the noun for the origin of the state
 * @param lines what the source tells about the state
 * @param fields the same for JSON
 */
public record Restored(
    Optional<MemberRestorer.Result> member,
    String source,
    List<String> lines,
    Map<String, Object> fields) {

  /** What a command does with an opened source. */
  public interface Target {
    /** Returns the new member; empty for a dry run. */
    Optional<MemberRestorer.Result> restore(StateSource source) throws IOException;
  }

  /** Prints the outcome, and warnings to {@code err}. */
  public void print(PrintWriter out, PrintWriter err, boolean isJson) {
    if (member.filter(MemberRestorer.Result::hasAlarm).isPresent()) {
      err.println(
          "warning: the data was saved during a CORRUPT alarm, so the new cluster refuses writes."
              + " If this is the right data, start the members and run 'balsactl alarm disarm'");
    }
    if (isJson) {
      Map<String, Object> all = member.map(Restored::json).orElseGet(LinkedHashMap::new);
      all.putAll(fields);
      out.println(Output.json(all));
      return;
    }
    lines.forEach(out::println);
    member.ifPresentOrElse(
        result -> print(out, result), () -> out.println("Dry run: no data directory was created"));
  }

  private void print(PrintWriter out, MemberRestorer.Result restored) {
    out.printf(
        "Created %s for member %s of the new cluster %x%n",
        restored.dataDir(), restored.member().describe(), restored.member().clusterId());
    out.printf(
        restored.history() instanceof History.New
            ? "The restored data ends at revision %d. The new cluster begins at a higher one, so clients read their data again%n"
            : "The restored data ends at revision %d, which the new cluster continues%n",
        restored.savedRevision());
    restored.formerData().ifPresent(former -> out.println("The former data is kept in " + former));
  }

  private static Map<String, Object> json(MemberRestorer.Result restored) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("dataDir", restored.dataDir().toString());
    all.put("clusterId", Long.toHexString(restored.member().clusterId()));
    all.put("memberId", restored.member().member().toString());
    all.put("members", restored.member().origin().peerUrls().size());
    all.put("savedRevision", restored.savedRevision());
    if (!(restored.history() instanceof History.New)) {
      all.put("revision", restored.savedRevision());
    }
    restored.formerData().ifPresent(former -> all.put("formerData", former.toString()));
    restored.token().ifPresent(token -> all.put("token", token.toString()));
    return all;
  }
}

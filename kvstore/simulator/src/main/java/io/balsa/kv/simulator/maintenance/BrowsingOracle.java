package io.balsa.kv.simulator.maintenance;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.admin.KeyChange;
import io.balsa.kv.proto.admin.KeyEntry;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.KeyHistoryResponse;
import io.balsa.kv.proto.admin.ListKeysRequest;
import io.balsa.kv.proto.admin.ListKeysResponse;
import io.balsa.kv.proto.admin.RevisionAtRequest;
import io.balsa.kv.proto.admin.RevisionAtResponse;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.model.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** Compares the console's folders and histories of keys with the cluster's history. */
final class BrowsingOracle implements CallOracle, MemberListener {
  private static final String PROPERTY = "TrueConsole";
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final StoreRun run;
  private final History history;

  /** The time and the user that members have reported for each revision. */
  private final NavigableMap<Long, Stamp> stamps = new TreeMap<>();

  private LogPoint lastCommand = new LogPoint(0, 0);
  private boolean hasClockSteppedBack;

  BrowsingOracle(StoreRun run) {
    this.run = run;
    this.history = run.cluster().history();
    run.cluster().addListener(this);
  }

  /** Detects from the log whether a clock has stepped back. The timestamps in the responses may all lie on one side of that step. */
  @Override
  public void onApplying(MemberProcess process, List<Entry> commands) {
    for (Entry command : commands) {
      if (command.index() > lastCommand.index()) {
        hasClockSteppedBack |= command.timeMillis() < lastCommand.timeMillis();
        lastCommand = new LogPoint(command.index(), command.timeMillis());
      }
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    if (response instanceof ListKeysResponse page) {
      checkPage(call, (ListKeysRequest) call.request(), page);
    } else if (response instanceof KeyHistoryResponse changes) {
      checkChanges(call, (KeyHistoryRequest) call.request(), changes);
    } else if (response instanceof RevisionAtResponse found) {
      checkRevision(call, ((RevisionAtRequest) call.request()).getUnixMs(), found);
    }
  }

  /** Returns the time of a revision near this one, in milliseconds; 0 if none is known. */
  long timeNear(long revision) {
    var known = stamps.ceilingEntry(revision);
    return known == null ? 0 : known.getValue().timeMillis();
  }

  private void checkRevision(SimCall call, long timeMillis, RevisionAtResponse found) {
    List<Long> times =
        stamps.values().stream().map(Stamp::timeMillis).filter(time -> time != 0).toList();
    // If a clock has stepped back, check only the found revision and the next one. The archive's
    // oracle checks more, because it knows which clocks were right.
    long first =
        !hasClockSteppedBack && Comparators.isInOrder(times, Comparator.naturalOrder())
            ? 0
            : found.getRevision();
    long last = first == 0 ? Long.MAX_VALUE : first + 1;
    stamps
        .subMap(first, true, Math.min(last, found.getHeader().getRevision()), true)
        .forEach((revision, stamp) ->
            run.check(
                stamp.equals(Stamp.NONE)
                    || (revision <= found.getRevision()) == (stamp.timeMillis() <= timeMillis),
                PROPERTY,
                "%s finds revision %d at time %d, but revision %d has %s",
                call,
                found.getRevision(),
                timeMillis,
                revision,
                stamp));
  }

  /** Checks that all keys and members report the same time and user for a revision. Returns the change without these two fields. */
  private KeyChange checkStamp(KeyChange change) {
    Stamp stamp = new Stamp(change.getUnixMs(), change.getUser());
    Stamp first = stamps.computeIfAbsent(change.getRevision(), revision -> stamp);
    run.check(first.equals(stamp), PROPERTY, "%s was reported with %s before", change, first);
    return change.toBuilder().clearUnixMs().clearUser().build();
  }

  /**
   * Checks a page of a key listing: each key in its range has exactly one entry (itself or its folder), and each entry covers a
   * key.
   */
  private void checkPage(SimCall call, ListKeysRequest request, ListKeysResponse page) {
    Set<KeyEntry> used = new LinkedHashSet<>();
    for (KeyValue kv :
        history.range(RestoredState.ALL, RestoredState.ALL, page.getHeader().getRevision())) {
      ByteString key = kv.getKey();
      if (key.startsWith(request.getPrefix())
          && ORDER.compare(key, request.getStart()) >= 0
          && (page.getNext().isEmpty() || ORDER.compare(key, page.getNext()) < 0)) {
        List<KeyEntry> entries =
            page.getEntriesList().stream().filter(entry -> covers(entry, kv)).toList();
        run.check(entries.size() == 1, PROPERTY, "%s lists %s for %s", call, entries, kv);
        used.addAll(entries);
      }
    }
    run.check(
        List.copyOf(used).equals(page.getEntriesList()),
        PROPERTY,
        "%s lists %s instead of %s",
        call,
        page,
        used);
  }

  private static boolean covers(KeyEntry entry, KeyValue kv) {
    return entry.getFolder()
        ? kv.getKey().startsWith(entry.getKey())
        : kv.getKey().equals(entry.getKey()) && kv.getModRevision() == entry.getModRevision();
  }

  /**
   * Checks a key's reported history: it starts with the latest change, and omits older ones only if they are compacted or on a
   * later page.
   */
  private void checkChanges(SimCall call, KeyHistoryRequest request, KeyHistoryResponse response) {
    long current = response.getHeader().getRevision();
    List<KeyChange> all =
        changes(
            request.getKey(),
            request.getBefore() > 0 ? Math.min(current, request.getBefore() - 1) : current);
    int count = response.getChangesCount();
    boolean isRight =
        count <= all.size()
            && all.subList(0, count)
                .equals(response.getChangesList().stream().map(this::checkStamp).toList())
            && (count == all.size()
                ? !response.getMore()
                : response.getMore()
                    || all.get(count).getRevision() < response.getCompactRevision());
    run.check(
        isRight,
        PROPERTY,
        "%s answers %s with %s, but the changes are %s",
        call,
        request,
        response,
        all);
  }

  private List<KeyChange> changes(ByteString key, long newest) {
    List<KeyChange> changes = new ArrayList<>();
    for (long revision = newest; revision > 1; revision--) {
      if (history.events(revision).stream().anyMatch(event -> event.getKv().getKey().equals(key))) {
        KeyValue kv = history.get(key, revision);
        KeyChange.Builder change =
            KeyChange.newBuilder().setRevision(revision).setDeleted(kv == null);
        if (kv != null) {
          change
              .setVersion(kv.getVersion())
              .setLease(kv.getLease())
              .setValueSize(kv.getValue().size());
        }
        changes.add(change.build());
      }
    }
    return changes;
  }
}

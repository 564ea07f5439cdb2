package io.balsa.raft.server.host;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.server.former.FormerFolder;
import io.balsa.raft.server.former.FormerFolder.Part;
import io.balsa.raft.server.former.FormerFolders;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.wire.ClusterWire.HistoryRecord;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The entries that the groups must be seen to have, before a host deletes the snapshots and states that the repair of its log has
 * kept (decision 85). A copy without this file is left to the operator. Methods block.
 */
record LogProof(FormerFolders folders, FormerFolder copy) {
  /*
   * A line for each group: its id, and the HistoryRecords of its whole log and of its committed entries, in hex. The last line is
   * the checksum of the others, because a damaged file must not ask for less.
   */
  private static final String FILE = "histories";
  private static final Pattern LINE =
      Pattern.compile("(\\d{1,18}) ((?:[0-9a-f]{2})*) ((?:[0-9a-f]{2})*)");

  /** What the damaged log has of one group. */
  record Claim(long group, History whole, History committed) {}

  /** Reads the copy's stores, and writes the file. Does nothing if the log lacks a group, whose state may then have any history. */
  void prepare(Function<Path, ? extends LogStore> logStores) throws IOException {
    Disk disk = folders.disk();
    Path log = folders.locate(copy, Part.LOG);
    Path states = folders.locate(copy, Part.STATE);
    if (!disk.exists(log) || disk.exists(file())) {
      return;
    }
    StringBuilder text = new StringBuilder();
    try (LogStore store = logStores.apply(log);
        SnapshotStore snapshots =
            FileSnapshotStore.on(disk, folders.locate(copy, Part.SNAPSHOTS))) {
      List<GroupId> groups = List.copyOf(store.groups().keySet());
      List<String> ids = groups.stream().map(group -> Long.toString(group.value())).toList();
      if (!groups.contains(GroupId.of(Metadata.GROUP))
          || (disk.exists(states) && !ids.containsAll(disk.list(states)))) {
        return;
      }
      for (GroupId group : groups) {
        StoredLog stored = StoredLog.read(group, store, snapshots);
        if (stored.whole().index() > 0) {
          text.append(group.value() + " " + hex(stored.whole()) + " " + hex(stored.committed()));
          text.append('\n');
        }
      }
    }
    String content = text + checksumLine(text.toString());
    disk.replace(folders.root().resolve(copy.name()), FILE, content.getBytes(US_ASCII));
  }

  /** Returns empty if the file is missing or damaged. */
  Optional<List<Claim>> read() throws IOException {
    if (!folders.disk().exists(file())) {
      return Optional.empty();
    }
    String content = new String(folders.disk().read(file()), US_ASCII);
    String text = content.substring(0, content.lastIndexOf('\n') + 1);
    if (content.isEmpty() || !content.equals(text + checksumLine(text))) {
      return Optional.empty();
    }
    List<Claim> claims = new ArrayList<>();
    for (String line : text.lines().toList()) {
      Matcher fields = LINE.matcher(line);
      if (!fields.matches()) {
        return Optional.empty();
      }
      claims.add(
          new Claim(
              Long.parseLong(fields.group(1)), parse(fields.group(2)), parse(fields.group(3))));
    }
    return Optional.of(claims);
  }

  private Path file() {
    return folders.root().resolve(copy.name()).resolve(FILE);
  }

  private static String checksumLine(String text) {
    return "sum " + Integer.toHexString(text.hashCode());
  }

  private static String hex(History history) {
    return HexFormat.of().formatHex(history.toRecord().build().toByteArray());
  }

  private static History parse(String hex) throws IOException {
    return History.of(HistoryRecord.parseFrom(HexFormat.of().parseHex(hex)));
  }
}

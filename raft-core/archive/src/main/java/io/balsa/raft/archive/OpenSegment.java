package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import java.util.ArrayList;
import java.util.List;

/** Collects the entries after the end of an {@link UploadQueue}, and queues them as segments. Confined to the archiver's lane. */
final class OpenSegment {
  private final UploadQueue uploads;
  private final int bytesMax;
  private final List<Entry> entries = new ArrayList<>();
  private long bytes;

  OpenSegment(UploadQueue uploads, int bytesMax) {
    this.uploads = uploads;
    this.bytesMax = bytesMax;
  }

  long nextIndex() {
    return uploads.end().index() + entries.size() + 1;
  }

  /**
   * Adds the next entry. If its timestamp shows a jump of the clock, it begins a new segment, so that the jump is visible in the
   * segments' names.
   */
  void append(Entry entry) {
    boolean isStep =
        !entries.isEmpty()
            && Math.abs(entry.timeMillis() - entries.get(entries.size() - 1).timeMillis())
                > Entry.SKEW_MILLIS;
    if (isStep || bytes + entry.sizeBytes() > bytesMax) {
      seal(Bytes.EMPTY);
    }
    entries.add(entry);
    bytes += entry.sizeBytes();
  }

  /** Queues the collected entries, if there are any. */
  void seal(Bytes checkpoint) {
    if (!entries.isEmpty()) {
      uploads.add(new ObjectCodec.SegmentBody(uploads.end(), entries, checkpoint));
      entries.clear();
      bytes = 0;
    }
  }
}

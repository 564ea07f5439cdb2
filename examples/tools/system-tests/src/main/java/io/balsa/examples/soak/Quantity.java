package io.balsa.examples.soak;

/**
 * A measurement that must not grow during a soak test, and the margin by which it may rise from one third of a run to the next.
 * In an hour, the margins reveal a leak of five bytes of heap for each key, or of one descriptor or thread for each replaced
 * member.
 */
enum Quantity {
  HEAP("heap after GC (MiB)", 1, 1),
  RESIDENT("resident memory (MiB)", 1, 12),
  DESCRIPTORS("descriptors", 1, 4),
  THREADS("threads", 1, 3),
  STATE("state on disk (MiB)", 1, 12),
  LOG("log on disk (MiB)", 1, 32),
  /**
   * The size of the backup archive. It may grow by the log between two archived snapshots, because the retention deletes that
   * much at once.
   */
  ARCHIVE("archive (MiB)", 1, 256),
  /** The latency of puts. Its permitted growth is large, because it also depends on other work of the machine. */
  LATENCY("latency of puts (ms)", 2, 2);

  final String label;
  final double factor;
  final double margin;

  Quantity(String label, double factor, double margin) {
    this.label = label;
    this.factor = factor;
    this.margin = margin;
  }
}

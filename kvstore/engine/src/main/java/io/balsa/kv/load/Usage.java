package io.balsa.kv.load;

import io.balsa.kv.proto.admin.LoadSource;

/** The load of one message or call, or a sum of such loads. A rejected call counts neither as a read nor as a write. */
public record Usage(
    double reads, double writes, double readBytes, double writtenBytes, double rejections) {
  public static final Usage REJECTION = new Usage(0, 0, 0, 0, 1);
  static final Usage NONE = new Usage(0, 0, 0, 0, 0);

  /** The bytes that weigh as much as one call. */
  private static final double BYTES_PER_CALL = 4 << 10;

  public static Usage read(long responseBytes) {
    return new Usage(1, 0, responseBytes, 0, 0);
  }

  public static Usage write(long requestBytes, long responseBytes) {
    return new Usage(0, 1, responseBytes, requestBytes, 0);
  }

  /** Returns the load of a response in a stream, such as the events of a watch. */
  public static Usage streamed(long responseBytes) {
    return new Usage(0, 0, responseBytes, 0, 0);
  }

  /** Converts the rates of a client or a prefix in a load report to the usage of one second. */
  static Usage of(LoadSource source) {
    return new Usage(
        source.getReadsPerSecond(),
        source.getWritesPerSecond(),
        source.getReadBytesPerSecond(),
        source.getWrittenBytesPerSecond(),
        source.getRejectionsPerSecond());
  }

  /** Returns the load as one number that combines calls and bytes, so that a few large lists can outweigh many small calls. */
  double weight() {
    return reads + writes + rejections + (readBytes + writtenBytes) / BYTES_PER_CALL;
  }

  Usage plus(Usage other) {
    return new Usage(
        reads + other.reads,
        writes + other.writes,
        readBytes + other.readBytes,
        writtenBytes + other.writtenBytes,
        rejections + other.rejections);
  }

  Usage times(double factor) {
    return new Usage(
        reads * factor,
        writes * factor,
        readBytes * factor,
        writtenBytes * factor,
        rejections * factor);
  }

  /** Scales this estimate by the ratio of the exact total to the estimated total. */
  Usage calibrated(Usage estimated, Usage exact) {
    return new Usage(
        share(reads, estimated.reads) * exact.reads,
        share(writes, estimated.writes) * exact.writes,
        share(readBytes, estimated.readBytes) * exact.readBytes,
        share(writtenBytes, estimated.writtenBytes) * exact.writtenBytes,
        share(rejections, estimated.rejections) * exact.rejections);
  }

  private static double share(double part, double whole) {
    return whole == 0 ? 0 : part / whole;
  }

  /** Converts this usage to rates, assuming that it is the load of one second. */
  LoadSource toSource(String name) {
    return LoadSource.newBuilder()
        .setName(name)
        .setReadsPerSecond((float) reads)
        .setWritesPerSecond((float) writes)
        .setReadBytesPerSecond((float) readBytes)
        .setWrittenBytesPerSecond((float) writtenBytes)
        .setRejectionsPerSecond((float) rejections)
        .build();
  }
}

package io.balsa.kv.state.range;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The first keys of a range, in ascending order.
 *
 * @param next the first key of the range after this page; null if there is none
 */
public record EncodedPage(EncodedRange range, long keys, @Nullable ByteString next) {}

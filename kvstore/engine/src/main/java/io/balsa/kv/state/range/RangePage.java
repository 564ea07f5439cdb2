package io.balsa.kv.state.range;

import io.balsa.kv.proto.KeyValue;
import java.util.List;

/** The first keys of a range, in ascending order, and whether the range contains more. */
public record RangePage(List<KeyValue> kvs, boolean more) {}

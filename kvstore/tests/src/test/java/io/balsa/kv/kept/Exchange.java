package io.balsa.kv.kept;

import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;

/**
 * A request and its response.
 *
 * @param topic one word that says what the request is about
 * @param response empty if there is none
 */
record Exchange(String topic, Bytes request, Bytes response) {
  static List<Exchange> read(Kept kept, String name) throws IOException {
    return kept.read(name).stream()
        .map(line -> List.of(line.split(" ", -1)))
        .map(words -> new Exchange(words.get(0), parse(words.get(1)), parse(words.get(2))))
        .toList();
  }

  static void write(Kept kept, String name, List<Exchange> exchanges) throws IOException {
    kept.write(
        name,
        exchanges.stream()
            .map(each -> String.join(" ", each.topic, format(each.request), format(each.response)))
            .toList());
  }

  private static String format(Bytes bytes) {
    return "0x" + HexFormat.of().formatHex(bytes.toByteArray());
  }

  private static Bytes parse(String text) {
    return Bytes.wrap(HexFormat.of().parseHex(text.substring(2)));
  }
}

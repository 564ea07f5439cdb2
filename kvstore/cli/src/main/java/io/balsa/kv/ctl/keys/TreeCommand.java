package io.balsa.kv.ctl.keys;

import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl tree}. */
@Command(
    name = "tree",
    description = "Shows keys as folders, with the number of keys in each folder.")
@OutputFormats({Printer.Format.simple, Printer.Format.json})
public final class TreeCommand implements Callable<Integer> {
  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Folder to start with, such as /registry/ (default: all keys).")
  private String prefix = "";

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "Levels of folders to open (${DEFAULT-VALUE}).")
  private int depth = 2;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of entries in each folder (${DEFAULT-VALUE}).")
  private int limit = 50;

  @Option(
      names = "--separator",
      paramLabel = "TEXT",
      description = "End of a folder's name (${DEFAULT-VALUE}).")
  private String separator = "/";

  @Option(names = "--rev", paramLabel = "REVISION", description = "Read an earlier revision.")
  private long revision;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() {
    if (depth < 1 || limit < 1 || separator.isEmpty()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "--depth and --limit must be positive, and --separator not empty");
    }
    KeyFolder folders = new KeyFolder(client, separator, revision);
    Printer printer = client.printer();
    ByteString root = ByteText.encode(prefix);
    StringBuilder text = new StringBuilder();
    text.append(root.isEmpty() ? "all keys" : printer.text(root))
        .append(count(folders.count(root)))
        .append('\n');
    List<Object> json = list(folders, root, 1, "", text);
    printer.print(text.toString(), json);
    return 0;
  }

  /** Appends the entries of a folder as text, and returns them for JSON. */
  private List<Object> list(
      KeyFolder folders, ByteString folder, int level, String indent, StringBuilder text) {
    KeyFolder.Listing listing = folders.list(folder, limit);
    List<Object> json = new ArrayList<>();
    Printer printer = client.printer();
    int left = listing.entries().size() + (listing.omittedKeys() > 0 ? 1 : 0);
    for (KeyFolder.Entry entry : listing.entries()) {
      left--;
      text.append(indent)
          .append(left == 0 ? "└── " : "├── ")
          .append(printer.text(entry.key().substring(folder.size())))
          .append(entry.isFolder() ? count(entry.keys()) : "")
          .append('\n');
      Map<String, Object> object = new LinkedHashMap<>();
      object.put("key", Base64.getEncoder().encodeToString(entry.key().toByteArray()));
      if (entry.isFolder()) {
        object.put("keys", entry.keys());
        if (level < depth) {
          String inner = indent + (left == 0 ? "    " : "│   ");
          object.put("entries", list(folders, entry.key(), level + 1, inner, text));
        }
      }
      json.add(object);
    }
    if (listing.omittedKeys() > 0) {
      text.append(indent).append("└── …").append(count(listing.omittedKeys())).append('\n');
    }
    return json;
  }

  private static String count(long keys) {
    return keys == 1 ? " (1 key)" : " (" + keys + " keys)";
  }
}

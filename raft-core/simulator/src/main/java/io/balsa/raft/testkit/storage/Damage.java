package io.balsa.raft.testkit.storage;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A random corruption of a directory that no process is using.
 *
 * @param kind the kind of corruption
 * @param file the affected file. For {@link Kind#FROM_OTHER_MEMBER} and {@link Kind#OLDER}, {@code detail} names the
 *     affected file instead
 * @param detail the position of the corruption, or the name of a second file that is involved
 */
public record Damage(Kind kind, String file, String detail) {
  private static final int SECTOR_BYTES = 512;

  /** The kinds of corruption. */
  public enum Kind {
    /** A single bit is flipped. */
    BIT,
    /** A sector contains only zeros. */
    SECTOR_ZEROED,
    /** A sector contains random data. */
    SECTOR_SCRAMBLED,
    /** A sector contains the data of a different sector, as after a misdirected read or write. */
    SECTOR_MISDIRECTED,
    /** The file is truncated. */
    TRUNCATED,
    /** Random data follows the end of the file. */
    EXTENDED,
    /** Two files have swapped their names. */
    SWAPPED,
    MISSING,
    /** A copy of the file was stored under a second name, and may have replaced another file. */
    DUPLICATED,
    /** The file was replaced by another member's file of the same name. */
    FROM_OTHER_MEMBER,
    /** The file was replaced by an older version of itself, or a deleted file has reappeared. */
    OLDER
  }

  /** The contents of a directory, by file name. */
  public static final class Directory extends TreeMap<String, byte[]> {
    private static final long serialVersionUID = 1;

    public Directory() {}

    public Directory(Map<String, byte[]> files) {
      files.forEach((name, content) -> put(name, content.clone()));
    }
  }

  /**
   * Corrupts the directory.
   *
   * @param otherMember the directory of another member
   * @param older an earlier state of the same directory
   */
  public static Damage in(
      Directory files, Directory otherMember, Directory older, SplittableRandom random) {
    while (true) {
      Kind kind = Kind.values()[random.nextInt(Kind.values().length)];
      Directory damaged = new Directory(files);
      Damage damage = draw(kind, damaged, otherMember, older, random);
      if (!isEqual(files, damaged)) {
        files.clear();
        files.putAll(damaged);
        return damage;
      }
    }
  }

  private static boolean isEqual(Directory one, Directory other) {
    return one.keySet().equals(other.keySet())
        && one.keySet().stream().allMatch(name -> Arrays.equals(one.get(name), other.get(name)));
  }

  private static Damage draw(
      Kind kind, Directory files, Directory otherMember, Directory older, SplittableRandom random) {
    String name = pick(files, random);
    byte[] content = content(files, name);
    String detail =
        switch (kind) {
          case BIT, SECTOR_ZEROED, SECTOR_SCRAMBLED, SECTOR_MISDIRECTED ->
              content.length == 0 ? "" : inPlace(kind, content, random);
          case TRUNCATED -> {
            int size = position(content.length + 1, random);
            files.put(name, Arrays.copyOf(content, Math.min(size, content.length)));
            yield "to " + size + " of " + content.length + " bytes";
          }
          case EXTENDED -> {
            byte[] longer = Arrays.copyOf(content, content.length + 1 + random.nextInt(600));
            for (int at = content.length; at < longer.length; at++) {
              longer[at] = (byte) random.nextInt(256);
            }
            files.put(name, longer);
            yield "by " + (longer.length - content.length) + " bytes";
          }
          case SWAPPED -> {
            String other = pick(files, random);
            files.put(name, content(files, other));
            files.put(other, content);
            yield "with " + other;
          }
          case MISSING -> {
            files.remove(name);
            yield "";
          }
          case DUPLICATED -> {
            String other = otherName(files, name, random);
            files.put(other, content.clone());
            yield "as " + other;
          }
          case FROM_OTHER_MEMBER -> replaceFrom(files, otherMember, random);
          case OLDER -> replaceFrom(files, older, random);
        };
    return new Damage(kind, name, detail);
  }

  private static String inPlace(Kind kind, byte[] content, SplittableRandom random) {
    int at = position(content.length, random);
    if (kind == Kind.BIT) {
      int bit = random.nextInt(8);
      content[at] ^= (byte) (1 << bit);
      return "bit " + bit + " at offset " + at;
    }
    int from = at / SECTOR_BYTES * SECTOR_BYTES;
    int to = Math.min(content.length, from + SECTOR_BYTES);
    int source = position(content.length, random) / SECTOR_BYTES * SECTOR_BYTES;
    byte[] before = content.clone();
    for (int i = from; i < to; i++) {
      content[i] =
          switch (kind) {
            case SECTOR_ZEROED -> 0;
            case SECTOR_SCRAMBLED -> (byte) random.nextInt(256);
            default -> before[Math.min(before.length - 1, source + i - from)];
          };
    }
    return "at offset " + from + (kind == Kind.SECTOR_MISDIRECTED ? " from " + source : "");
  }

  /** Returns a random position, often near the beginning or the end. */
  private static int position(int size, SplittableRandom random) {
    return switch (random.nextInt(4)) {
      case 0 -> random.nextInt(Math.min(size, 200));
      case 1 -> size - 1 - random.nextInt(Math.min(size, 200));
      default -> random.nextInt(size);
    };
  }

  private static String pick(Directory files, SplittableRandom random) {
    List<String> names = new ArrayList<>(files.keySet());
    return names.get(random.nextInt(names.size()));
  }

  /** Returns the name of an existing file, or the given name with one digit incremented or decremented. */
  private static String otherName(Directory files, String name, SplittableRandom random) {
    char[] letters = name.toCharArray();
    for (int i = letters.length - 1; i >= 0 && random.nextInt(3) > 0; i--) {
      if ('0' < letters[i] && letters[i] < '8') {
        letters[i] += (char) (random.nextBoolean() ? 1 : -1);
        return new String(letters);
      }
    }
    return pick(files, random);
  }

  private static String replaceFrom(Directory files, Directory source, SplittableRandom random) {
    List<String> differing = new ArrayList<>();
    for (String name : new TreeSet<>(source.keySet())) {
      if (!Arrays.equals(source.get(name), files.get(name))) {
        differing.add(name);
      }
    }
    if (differing.isEmpty()) {
      return "";
    }
    String name = differing.get(random.nextInt(differing.size()));
    files.put(name, content(source, name));
    return name;
  }

  private static byte[] content(Directory files, String name) {
    byte[] content = files.get(name);
    if (content == null) {
      throw new IllegalArgumentException("no file " + name);
    }
    return content;
  }

  @Override
  public String toString() {
    return kind + " " + file + " " + detail;
  }
}

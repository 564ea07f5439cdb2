package io.balsa.raft.testkit.simulator;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The description of a state, reduced to the elements that differ from the descriptions of other states:
 *
 * <pre>
 * State[added=90, jobs={7=Job[id=7, phase=WAITING], 9=Job[id=9, phase=WAITING], … 1,204 equal characters …
 * </pre>
 *
 * <p>An element is a part between two commas. Long lists and records consist of several elements, and short ones are never
 * cut.
 */
final class StateExcerpt {
  private static final int LENGTH_MAX = 400;

  /** The maximum length of a list that isn't split, and of an element without commas. */
  private static final int ELEMENT_MAX = 100;

  /** The fewest characters that an excerpt replaces with a note. Shorter parts are printed in full. */
  private static final int GAP_MIN = 40;

  /**
   * A part of the text.
   *
   * @param list the number of the element that opens the enclosing list, or -1
   */
  private record Element(int start, int end, int list) {}

  private final String text;

  /** The position of the bracket that closes the list at a position, or 0. */
  private final int[] closing;

  private final List<Element> elements = new ArrayList<>();

  /**
   * How often each pair of consecutive elements occurs. Unlike counts of single elements, these also differ if a list is
   * reordered.
   */
  private final Map<String, Integer> pairs = new HashMap<>();

  private StateExcerpt(String text) {
    this.text = text;
    this.closing = new int[text.length()];
    Deque<Integer> open = new ArrayDeque<>();
    for (int i = 0; i < text.length(); i++) {
      if ("([{".indexOf(text.charAt(i)) >= 0) {
        open.push(i);
      } else if (")]}".indexOf(text.charAt(i)) >= 0 && !open.isEmpty()) {
        closing[open.pop()] = i;
      }
    }
    split(0, text.length(), -1);
    for (int i = 0; i < elements.size(); i++) {
      pairs.merge(pair(i), 1, Integer::sum);
    }
  }

  /** Returns short texts unchanged. If all texts are equal, returns their beginning. */
  static List<String> of(List<String> texts) {
    List<StateExcerpt> all = texts.stream().map(StateExcerpt::new).toList();
    return all.stream().map(excerpt -> excerpt.comparedWith(all)).toList();
  }

  private void split(int from, int to, int list) {
    int start = from;
    int i = from;
    while (i < to) {
      int close = closing[i];
      if (close - i > ELEMENT_MAX) {
        elements.add(new Element(start, i + 1, list));
        int opened = elements.size() - 1;
        split(i + 1, close, opened);
        elements.add(new Element(close, close + 1, opened));
        i = close + 1;
        start = i;
        continue;
      }
      i = Math.max(i, close) + 1;
      boolean isSeparated = text.startsWith(", ", i - 2) || text.startsWith("; ", i - 2);
      if (isSeparated && i - 2 >= start || i - start >= ELEMENT_MAX) {
        elements.add(new Element(start, i, list));
        start = i;
      }
    }
    if (start < to) {
      elements.add(new Element(start, to, list));
    }
  }

  private String pair(int number) {
    return (number == 0 ? "" : withoutComma(number - 1)) + '\n' + withoutComma(number);
  }

  private String withoutComma(int number) {
    String element = text.substring(elements.get(number).start(), elements.get(number).end());
    return element.endsWith(", ") ? element.substring(0, element.length() - 2) : element;
  }

  private String comparedWith(List<StateExcerpt> all) {
    if (text.length() <= LENGTH_MAX) {
      return text;
    }
    boolean areEqual = all.stream().allMatch(other -> other.pairs.equals(pairs));
    BitSet shown = new BitSet();
    for (int i = 0; i < elements.size(); i++) {
      String pair = pair(i);
      int count = pairs.getOrDefault(pair, 0);
      if (areEqual || all.stream().anyMatch(o -> o.pairs.getOrDefault(pair, 0) != count)) {
        for (int j = i; j >= 0 && !shown.get(j); j = elements.get(j).list()) {
          shown.set(j);
        }
      }
    }
    return excerpt(shown);
  }

  private String excerpt(BitSet shown) {
    StringBuilder excerpt = new StringBuilder();
    int position = 0;
    int next = shown.nextSetBit(0);
    while (next >= 0 && excerpt.length() < LENGTH_MAX) {
      Element element = elements.get(next);
      addGap(excerpt, position, element.start(), "equal");
      excerpt.append(text, element.start(), element.end());
      position = element.end();
      next = shown.nextSetBit(next + 1);
    }
    addGap(excerpt, position, text.length(), next < 0 ? "equal" : "more");
    return excerpt.toString().strip();
  }

  private void addGap(StringBuilder excerpt, int from, int to, String kind) {
    if (to - from < GAP_MIN) {
      excerpt.append(text, from, to);
    } else {
      excerpt.append(from > 0 && text.charAt(from - 1) != ' ' ? " " : "");
      excerpt.append(String.format(Locale.ROOT, "… %,d %s characters … ", to - from, kind));
    }
  }
}

package io.balsa.kv.ctl.client;

import io.balsa.kv.ctl.output.CtlException;

/** Parses hexadecimal ids. Stateless. */
public final class Ids {
  private static final int HEX = 16;

  private Ids() {}

  public static long lease(String text) {
    try {
      return Long.parseLong(text, HEX);
    } catch (NumberFormatException e) {
      throw invalid("lease", text);
    }
  }

  public static long member(String text) {
    try {
      return Long.parseUnsignedLong(text, HEX);
    } catch (NumberFormatException e) {
      throw invalid("member", text);
    }
  }

  private static CtlException invalid(String what, String text) {
    return new CtlException(
        CtlException.INVALID_ARGUMENTS,
        "'%s' isn't the id of a %s, which is a hexadecimal number".formatted(text, what));
  }
}

package io.balsa.kv.ctl.client;

import io.balsa.kv.ctl.output.CtlException;
import java.io.Console;

/** Reads passwords from the terminal without showing them. Stateless. */
public final class PasswordPrompt {
  private PasswordPrompt() {}

  /**
   * @param alternative what works without a terminal
   * @throws CtlException if there is no terminal
   */
  static String ask(String prompt, String alternative) {
    Console console = System.console();
    char[] typed = console == null ? null : console.readPassword("%s", prompt);
    if (typed == null) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "can't ask for the password without a terminal: " + alternative);
    }
    return new String(typed);
  }

  /** Asks twice for a new password. */
  public static String askForNew(String user) {
    String alternative = "use --interactive=false, and write the password to the standard input";
    String password = ask("Password of " + user + ": ", alternative);
    if (password.isEmpty()) {
      throw new CtlException(CtlException.INVALID_ARGUMENTS, "the password is empty");
    }
    if (!password.equals(ask("Repeat the password of " + user + ": ", alternative))) {
      throw new CtlException(CtlException.INVALID_ARGUMENTS, "the passwords differ");
    }
    return password;
  }
}

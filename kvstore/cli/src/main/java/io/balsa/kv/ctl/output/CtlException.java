package io.balsa.kv.ctl.output;

/** Thrown when a command fails because of a problem that the user can fix. The message is one complete line. */
public final class CtlException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The exit codes, which are etcdctl's. */
  public static final int FAILED = 1;

  public static final int NO_CONNECTION = 2;
  public static final int INVALID_INPUT = 3;
  public static final int UNSUPPORTED = 4;
  public static final int CANCELED = 5;
  public static final int INVALID_ARGUMENTS = 128;

  private final int exitCode;

  public CtlException(String message) {
    this(FAILED, message);
  }

  public CtlException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  public int exitCode() {
    return exitCode;
  }
}

package io.balsa.kv.model;

/** Another member hasn't responded to a request. The message is the reason. */
public final class NoResponseException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean isOutcomeUnknown;

  public NoResponseException(Throwable reason, boolean isOutcomeUnknown) {
    super(reason.getMessage(), reason);
    this.isOutcomeUnknown = isOutcomeUnknown;
  }

  /** Returns false if it is certain that the member hasn't received the request and never will. */
  public boolean isOutcomeUnknown() {
    return isOutcomeUnknown;
  }
}

package io.balsa.kv.server.config;

/**
 * A flag of etcd or Balsa, or a feature gate.
 *
 * @param isShared whether all members should have the same value
 * @param description what an honoured flag does, what replaces a refused flag, or why Balsa doesn't need the flag
 */
public record Flag(
    String section,
    String name,
    String defaultValue,
    Treatment treatment,
    Kind kind,
    boolean isShared,
    String description) {

  /** What the server does with a flag. No flag is ignored. */
  enum Treatment {
    HONOURED,
    /** The server doesn't start, unless the flag has its default value. */
    REFUSED,
    /** Accepted without effect, because Balsa doesn't need it. */
    UNNECESSARY
  }

  /** The syntax of a flag. */
  enum Kind {
    /** {@code --name=value} or {@code --name value}. */
    TEXT,
    /** A boolean: {@code --name} without a value means true. */
    SWITCH,
    /** A boolean that is part of another flag: {@code --feature-gates=name=true}. */
    GATE
  }

  /** Whether this is a flag of Balsa that etcd lacks. */
  public boolean isOwn() {
    return name.startsWith("balsa-");
  }

  /** Whether a value other than the default keeps some clients or peers out. */
  public boolean restrictsAccess() {
    return name.matches(
        "(peer-)?(client-cert-auth|trusted-ca-file)|.*-(crl-file|allowed-cn|allowed-hostname)");
  }

  public boolean isHonoured() {
    return treatment == Treatment.HONOURED;
  }

  /** Returns the description for the help and the reference. */
  String help() {
    return isShared ? description + "; the same on all members" : description;
  }

  public boolean isGate() {
    return kind == Kind.GATE;
  }

  public boolean isBoolean() {
    return kind != Kind.TEXT;
  }

  /** Whether the value is a whole number. All numbers have a default. */
  public boolean isNumber() {
    return defaultValue.matches("[0-9]+");
  }

  /** Whether the value is a duration such as {@code 300ms}. All durations have a default. */
  public boolean isDuration() {
    return defaultValue.matches("[0-9]+(ns|us|ms|s|m|h)");
  }

  /** Returns the name with which users set the flag. */
  public String spelling() {
    return isGate() ? "--" + FlagTable.GATES + "=" + name : "--" + name;
  }
}

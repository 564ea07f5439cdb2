package io.balsa.raft.server.problem;

import io.balsa.raft.model.Internal;
import java.io.Serializable;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Something that is wrong or unfinished in a cluster, or that keeps a call from succeeding. Programs decide by its {@link #cause}.
 * {@link #toString} is the sentence for operators, which any release may reword. Immutable.
 */
@SuppressWarnings("serial") // The lists come from List.copyOf, and are serializable.
public final class Problem implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}]");

  private final Cause cause;
  private final List<String> hosts;
  private final String group;
  private final List<String> endpoints;
  private final String detail;

  private Problem(
      Cause cause, List<String> hosts, String group, List<String> endpoints, String detail) {
    this.cause = cause;
    this.hosts = hosts;
    this.group = group;
    this.endpoints = endpoints;
    this.detail = detail;
  }

  /** Returns a problem that has only a cause. The methods {@code with…} add the rest, for example in a test. */
  public static Problem of(Cause cause) {
    return new Problem(cause, List.of(), "", List.of(), "");
  }

  /**
   * Returns the problem that a failure reports, such as that of {@code RaftServer.Builder.start}. For an {@link AdminException},
   * it is the first of its problems.
   */
  public static Optional<Problem> findIn(Throwable failure) {
    for (Throwable at = failure; at != null; at = at.getCause()) {
      if (at instanceof AdminException call) {
        return call.problems().stream().findFirst();
      }
      for (Throwable suppressed : at.getSuppressed()) {
        if (suppressed instanceof Attachment attachment) {
          return Optional.of(attachment.problem);
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the sentences of the problems in one line. */
  @Internal
  public static String describe(Collection<Problem> problems) {
    return problems.stream().map(Problem::toString).collect(Collectors.joining("; "));
  }

  /** Lets {@link #findIn} find this problem in an exception of any type, and returns that exception. */
  @Internal
  public <T extends Throwable> T attachTo(T failure) {
    failure.addSuppressed(new Attachment(this));
    return failure;
  }

  public Problem withHost(String host) {
    return withHosts(List.of(host));
  }

  public Problem withHosts(Collection<String> names) {
    return new Problem(cause, List.copyOf(names), group, endpoints, detail);
  }

  public Problem withGroup(String name) {
    return new Problem(cause, hosts, name, endpoints, detail);
  }

  public Problem withEndpoint(String endpoint) {
    return withEndpoints(List.of(endpoint));
  }

  public Problem withEndpoints(Collection<String> addresses) {
    return new Problem(cause, hosts, group, List.copyOf(addresses), detail);
  }

  public Problem withDetail(String text) {
    return new Problem(cause, hosts, group, endpoints, text);
  }

  public Cause cause() {
    return cause;
  }

  /** Returns the names of the hosts that the problem concerns. Most causes have one, or none. */
  public List<String> hosts() {
    return hosts;
  }

  /** Returns the first of the {@link #hosts}. */
  public Optional<String> host() {
    return hosts.stream().findFirst();
  }

  /** Returns the name of the group that the problem concerns. */
  public Optional<String> group() {
    return group.isEmpty() ? Optional.empty() : Optional.of(group);
  }

  /** Returns the endpoints of the processes that the problem concerns. */
  public List<String> endpoints() {
    return endpoints;
  }

  /** Returns further text for people, such as the message of an exception. May be empty. Don't parse it. */
  public String detail() {
    return detail;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Problem that
        && cause == that.cause
        && hosts.equals(that.hosts)
        && group.equals(that.group)
        && endpoints.equals(that.endpoints)
        && detail.equals(that.detail);
  }

  @Override
  public int hashCode() {
    return Objects.hash(cause.name(), hosts, group, endpoints, detail);
  }

  /** Returns the sentence for operators in one line, usually with its remedy. */
  @Override
  public String toString() {
    String sentence =
        PLACEHOLDER
            .matcher(cause.sentence())
            .replaceAll(match -> Matcher.quoteReplacement(valueOf(match.group(1))));
    // A detail may quote a user's text, which must not forge lines or control a terminal.
    return CONTROL.matcher(sentence).replaceAll(" ");
  }

  private String valueOf(String placeholder) {
    String endpoint = endpoints.isEmpty() ? "" : endpoints.getFirst();
    return switch (placeholder) {
      case "host" -> host().orElse("a host");
      case "hosts" -> hosts.toString();
      case "group" -> group;
      case "endpoint" -> endpoint;
      case "endpoints" -> endpoints.stream().sorted().toList().toString();
      case "process" ->
          host().map(name -> endpoint.isEmpty() ? name : name + " at " + endpoint).orElse(endpoint);
      case "detail" -> detail;
      default -> throw new AssertionError(cause + " has the placeholder " + placeholder);
    };
  }

  /** Carries a problem among the suppressed exceptions of a failure. */
  private static final class Attachment extends Exception {
    private static final long serialVersionUID = 1L;

    private final Problem problem;

    Attachment(Problem problem) {
      super(problem.cause.name(), null, false, false);
      this.problem = problem;
    }
  }
}

package io.balsa.kv.ctl.doctor;

import com.google.common.base.Throwables;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.health.EndpointRules;
import io.balsa.kv.model.UserText;
import io.grpc.Status;
import java.util.List;
import java.util.regex.Pattern;

/** Why an endpoint has returned no report, and the next step. */
record EndpointFailure(String url, String reason, String remedy) implements EndpointRules.Failure {
  private static final String NO_ROOM =
      " If other clients on this machine use up the member's connections, run doctor on another machine.";
  private static final String LATE = "no answer in time";
  private static final String READ_LOG = "read its log (journalctl -u balsa, or kubectl logs POD)";

  /** @param pattern matches the status code, its description or one of its causes */
  private record Remedy(String pattern, String text) {}

  /** The advice for each kind of failure. The first match applies. */
  private static final List<Remedy> REMEDIES =
      List.of(
          new Remedy(
              "Connection refused|No such file|FileNotFound",
              "No process listens there. Check --endpoints. If the member has stopped, "
                  + READ_LOG
                  + ", and start it."),
          new Remedy("UnknownHost", "Check the host name in --endpoints, and DNS."),
          new Remedy(
              "ConnectTimeout|No route|is unreachable",
              "Check that the machine runs, and that no firewall blocks its client port."),
          new Remedy(
              "^DEADLINE_EXCEEDED",
              "The member is still starting, frozen or overloaded, or packets are lost. Ask another member, raise --command-timeout, or "
                  + READ_LOG
                  + "."
                  + NO_ROOM),
          new Remedy(
              "certificate_expired",
              "Your client certificate has expired. Renew --cert and --key."),
          new Remedy(
              "(SSL|Certificate).*(expired|NotYetValid|not valid)",
              "Check this machine's clock. If it is right, replace the member's --cert-file and --key-file; the member"
                  + " reloads them without a restart."),
          new Remedy(
              "Network closed|closed the connection",
              "Check http:// or https:// in --endpoints, and --cacert, --cert and --key."
                  + NO_ROOM),
          new Remedy(
              "SSL|TLS|Certificate",
              "Check http:// or https:// in --endpoints, and --cacert, --cert and --key."),
          new Remedy(
              "^PERMISSION_DENIED|^UNAUTHENTICATED|user name is empty|authentication failed",
              "Log in with --user NAME and its password, or with a client certificate (--cert and --key)."));

  static EndpointFailure of(String url, Status status) {
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      return new EndpointFailure(
          url,
          "this is etcd or another server, not Balsa",
          "For etcd, run: balsactl endpoint status --cluster -w table");
    }
    String evidence =
        status.getCode()
            + " "
            + status.getDescription()
            + (status.getCause() == null ? "" : Throwables.getCausalChain(status.getCause()));
    String remedy =
        REMEDIES.stream()
            .filter(known ->
                Pattern.compile(known.pattern, Pattern.CASE_INSENSITIVE).matcher(evidence).find())
            .map(Remedy::text)
            .findFirst()
            .orElse("Add other members to --endpoints. For this member, " + READ_LOG + ".");
    boolean isLate = status.getCode() == Status.Code.DEADLINE_EXCEEDED;
    return new EndpointFailure(url, isLate ? LATE : CallFailure.reason(status), remedy);
  }

  boolean isLate() {
    return reason.equals(LATE);
  }

  @Override
  public String toString() {
    return UserText.line(url + ": " + reason);
  }
}

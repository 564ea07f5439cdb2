package io.balsa.kv.ctl.lease;

import io.balsa.kv.api.KvError;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Ids;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.MessageJson;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseKeepAliveResponse;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseLeasesResponse;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseRevokeResponse;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.balsa.kv.proto.ResponseHeader;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl lease} grants, renews and revokes leases. */
@Command(
    name = "lease",
    description = "Grants, renews and revokes leases. Keys of a lease are deleted when it ends.",
    subcommands = HelpCommand.class)
public final class LeaseCommand {
  private static final long TTL_OF_UNKNOWN_LEASE = -1;

  @Command(name = "grant", description = "Creates a lease.")
  int grant(
      @Mixin Client client,
      @Parameters(
              paramLabel = "TTL",
              description = "Seconds until the lease ends if it isn't renewed.")
          long ttl) {
    LeaseGrantResponse response =
        client.store().leases().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttl).build());
    Map<String, Object> json = json(response.getHeader());
    json.put("ID", response.getID());
    json.put("TTL", response.getTTL());
    json.put("Error", response.getError());
    client.print(
        Reply.of(response, response.getHeader())
            .json(json)
            .line(
                "lease %016x granted with TTL(%ds)".formatted(response.getID(), response.getTTL()))
            .fields(text -> {
              text.lease("ID", response.getID());
              text.value("TTL", response.getTTL());
            }));
    return 0;
  }

  @Command(name = "revoke", description = "Ends a lease, and deletes its keys.")
  int revoke(
      @Mixin Client client,
      @Parameters(paramLabel = "ID", description = "Id of the lease.") String id) {
    long lease = Ids.lease(id);
    LeaseRevokeResponse response =
        client.store().leases().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    return client.confirm(response, response.getHeader(), "lease %016x revoked".formatted(lease));
  }

  @Command(name = "timetolive", description = "Shows the remaining time of a lease.")
  int timeToLive(
      @Mixin Client client,
      @Parameters(paramLabel = "ID", description = "Id of the lease.") String id,
      @Option(names = "--keys", description = "Also show the keys of the lease.") boolean hasKeys) {
    LeaseTimeToLiveRequest request =
        LeaseTimeToLiveRequest.newBuilder().setID(Ids.lease(id)).setKeys(hasKeys).build();
    LeaseTimeToLiveResponse response =
        Client.exitingWith(
            CtlException.NO_CONNECTION, () -> client.store().leases().leaseTimeToLive(request));
    List<String> keys =
        response.getKeysList().stream()
            .map(key -> Base64.getEncoder().encodeToString(key.toByteArray()))
            .toList();
    Map<String, @Nullable Object> json = new LinkedHashMap<>(json(response.getHeader()));
    json.put("id", response.getID());
    json.put("ttl", response.getTTL());
    json.put("granted-ttl", response.getGrantedTTL());
    json.put("keys", keys.isEmpty() ? null : keys);
    client.print(
        Reply.of(response, response.getHeader())
            .json(json)
            .line(describe(response, hasKeys))
            .fields(text -> {
              text.lease("ID", response.getID());
              text.value("TTL", response.getTTL());
              text.value("GrantedTTL", response.getGrantedTTL());
              response.getKeysList().forEach(key -> text.text("Key", key));
            }));
    return 0;
  }

  private static String describe(LeaseTimeToLiveResponse lease, boolean hasKeys) {
    if (lease.getTTL() == TTL_OF_UNKNOWN_LEASE && lease.getGrantedTTL() == 0) {
      return "lease %016x already expired".formatted(lease.getID());
    }
    String keys =
        lease.getKeysList().stream().map(ByteText::decode).collect(Collectors.joining(" "));
    return "lease %016x granted with TTL(%ds), remaining(%ds)"
            .formatted(lease.getID(), lease.getGrantedTTL(), lease.getTTL())
        + (hasKeys ? ", attached keys([" + UserText.line(keys) + "])" : "");
  }

  @Command(name = "list", description = "Lists all leases.")
  int list(@Mixin Client client) {
    LeaseLeasesResponse response =
        Client.exitingWith(
            CtlException.NO_CONNECTION,
            () -> client.store().leases().leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
    Map<String, Object> json = json(response.getHeader());
    json.put(
        "leases",
        response.getLeasesList().stream().map(lease -> Map.of("id", lease.getID())).toList());
    client.print(
        Reply.of(response, response.getHeader())
            .json(json)
            .simple(text -> {
              text.line("found " + response.getLeasesCount() + " leases");
              response
                  .getLeasesList()
                  .forEach(lease -> text.line("%016x".formatted(lease.getID())));
            })
            .fields(text ->
                response.getLeasesList().forEach(lease -> text.lease("ID", lease.getID()))));
    return 0;
  }

  @Command(
      name = "keep-alive",
      description = "Renews a lease until it is interrupted, or the lease ends.")
  int keepAlive(
      @Mixin Client client,
      @Parameters(paramLabel = "ID", description = "Id of the lease.") String id,
      @Option(names = "--once", description = "Renew the lease only once.") boolean isOnce)
      throws InterruptedException {
    long lease = Ids.lease(id);
    Printer printer = client.printer();
    while (true) {
      LeaseKeepAliveResponse response =
          Client.exitingWith(
              CtlException.NO_CONNECTION, () -> Client.await(client.store().renewLease(lease)));
      if (response.getTTL() <= 0) {
        if (isOnce) {
          throw new CtlException(CtlException.NO_CONNECTION, KvError.LEASE_NOT_FOUND.text());
        }
        if (printer.format() == Printer.Format.simple) {
          printer.line("lease %016x expired or revoked.".formatted(lease));
        }
        return 0;
      }
      printer.print(reply(response));
      if (isOnce) {
        return 0;
      }
      Pause.of(Duration.ofSeconds(response.getTTL()).dividedBy(3));
    }
  }

  private static Reply reply(LeaseKeepAliveResponse response) {
    Map<String, Object> json = json(response.getHeader());
    json.put("ID", response.getID());
    json.put("TTL", response.getTTL());
    return Reply.of(response, response.getHeader())
        .json(json)
        .line("lease %016x keepalived with TTL(%d)".formatted(response.getID(), response.getTTL()))
        .fields(text -> {
          text.lease("ID", response.getID());
          text.value("TTL", response.getTTL());
        });
  }

  /** In etcdctl's JSON, the responses about leases contain the fields of the header instead of the header. */
  private static Map<String, Object> json(ResponseHeader header) {
    return MessageJson.of(header, false);
  }
}

package io.balsa.kv.ctl.access;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.RangeOptions;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.AuthRoleDeleteRequest;
import io.balsa.kv.proto.AuthRoleGetRequest;
import io.balsa.kv.proto.AuthRoleGrantPermissionRequest;
import io.balsa.kv.proto.AuthRoleListRequest;
import io.balsa.kv.proto.AuthRoleRevokePermissionRequest;
import io.balsa.kv.proto.Permission;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code balsactl role} defines roles, which may read or write ranges of keys. */
@Command(
    name = "role",
    description = "Defines roles, which may read or write ranges of keys.",
    subcommands = HelpCommand.class)
public final class RoleCommand {
  /** What a role may do with a range of keys. */
  enum Access {
    read,
    write,
    readwrite
  }

  @Command(name = "add", description = "Creates a role.")
  int add(@Mixin Client client, @Parameters(paramLabel = "ROLE") String role) {
    var response =
        client.store().auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(role).build());
    return client.confirm(response, response.getHeader(), "Role " + role + " created");
  }

  @Command(name = "delete", description = "Deletes a role.")
  int delete(@Mixin Client client, @Parameters(paramLabel = "ROLE") String role) {
    var response =
        client.store().auth().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(role).build());
    return client.confirm(response, response.getHeader(), "Role " + role + " deleted");
  }

  @Command(name = "list", description = "Lists all roles.")
  int list(@Mixin Client client) {
    var response = client.store().auth().roleList(AuthRoleListRequest.getDefaultInstance());
    client.print(
        Reply.of(response, response.getHeader())
            .simple(text -> response.getRolesList().forEach(text::line))
            .fields(text -> text.value("Roles", UserCommand.quoted(response.getRolesList()))));
    return 0;
  }

  @Command(name = "get", description = "Shows the permissions of a role.")
  int get(@Mixin Client client, @Parameters(paramLabel = "ROLE") String role) {
    client.print(show(client, role));
    return 0;
  }

  static Reply show(Client client, String role) {
    var response =
        client.store().auth().roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build());
    return Reply.of(response, response.getHeader())
        .simple(text -> text.escaped(PermissionText.of(role, response.getPermList())))
        .fields(text ->
            response
                .getPermList()
                .forEach(permission -> {
                  text.value("PermType", " " + permission.getPermType());
                  text.text("Key", permission.getKey());
                  text.text("RangeEnd", permission.getRangeEnd());
                }));
  }

  @Command(name = "grant-permission", description = "Lets a role read or write a range of keys.")
  int grant(
      @Mixin Client client,
      @Parameters(index = "0", paramLabel = "ROLE") String role,
      @Parameters(index = "1", paramLabel = "ACCESS", description = "${COMPLETION-CANDIDATES}")
          Access access,
      @Parameters(index = "2", paramLabel = "KEY", description = "Key, or start of a range.")
          String key,
      @Parameters(
              index = "3",
              arity = "0..1",
              paramLabel = "END",
              description = "First key after the range.")
          Optional<String> end,
      @Mixin RangeOptions range) {
    KeySpan span = permitted(range.span(key, end));
    var response =
        client
            .store()
            .auth()
            .roleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                    .setName(role)
                    .setPerm(
                        Permission.newBuilder()
                            .setPermType(
                                Permission.Type.valueOf(access.name().toUpperCase(Locale.ROOT)))
                            .setKey(span.key())
                            .setRangeEnd(span.end()))
                    .build());
    return client.confirm(response, response.getHeader(), "Role " + role + " updated");
  }

  @Command(name = "revoke-permission", description = "Takes a permission from a role.")
  int revoke(
      @Mixin Client client,
      @Parameters(index = "0", paramLabel = "ROLE") String role,
      @Parameters(index = "1", paramLabel = "KEY", description = "Key, or start of a range.")
          String key,
      @Parameters(
              index = "2",
              arity = "0..1",
              paramLabel = "END",
              description = "First key after the range.")
          Optional<String> end,
      @Mixin RangeOptions range) {
    KeySpan span = permitted(range.span(key, end));
    var response =
        client
            .store()
            .auth()
            .roleRevokePermission(
                AuthRoleRevokePermissionRequest.newBuilder()
                    .setRole(role)
                    .setKey(span.key())
                    .setRangeEnd(span.end())
                    .build());
    String revoked =
        span.end().isEmpty()
            ? "key " + key
            : span.end().equals(KeySpan.ZERO)
                ? "range [" + key + ", <open ended>"
                : "range [" + key + ", " + ByteText.decode(span.end()) + ")";
    return client.confirm(
        response,
        response.getHeader(),
        "Permission of " + revoked + " is revoked from role " + role);
  }

  /** As in etcdctl, a permission for the empty key applies to the key with a single zero byte. */
  private static KeySpan permitted(KeySpan span) {
    return span.key().isEmpty() ? new KeySpan(KeySpan.ZERO, span.end()) : span;
  }
}

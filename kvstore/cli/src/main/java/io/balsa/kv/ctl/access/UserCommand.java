package io.balsa.kv.ctl.access;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.LineInput;
import io.balsa.kv.ctl.client.PasswordPrompt;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.QuotedText;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthUserChangePasswordRequest;
import io.balsa.kv.proto.AuthUserDeleteRequest;
import io.balsa.kv.proto.AuthUserGetRequest;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.AuthUserRevokeRoleRequest;
import io.balsa.kv.proto.UserAddOptions;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl user} manages users, their passwords and their roles. */
@Command(
    name = "user",
    description = "Manages users, their passwords and their roles.",
    subcommands = HelpCommand.class)
public final class UserCommand {

  @Command(name = "add", description = "Creates a user.")
  int add(
      @Mixin Client client,
      @Parameters(paramLabel = "NAME[:PASSWORD]", description = "Asks for a missing password.")
          String user,
      @Option(
              names = "--interactive",
              defaultValue = "true",
              fallbackValue = "true",
              description = "If false, read the password from the standard input (true).")
          boolean isInteractive,
      @Option(
              names = "--new-user-password",
              paramLabel = "PASSWORD",
              description = "Password of the new user.")
          Optional<String> newPassword,
      @Option(
              names = "--no-password",
              description = "The user can log in only with a client certificate.")
          boolean hasNoPassword)
      throws IOException {
    int colon = hasNoPassword || newPassword.isPresent() ? -1 : user.indexOf(':');
    String name = colon < 0 ? user : user.substring(0, colon);
    if (name.isEmpty()) {
      throw new CtlException(CtlException.INVALID_ARGUMENTS, "the name of the user is empty");
    }
    String password = "";
    if (colon >= 0) {
      password = user.substring(colon + 1);
    } else if (!hasNoPassword) {
      password =
          newPassword.isPresent() ? newPassword.get() : password(client, name, isInteractive);
    }
    var response =
        client
            .store()
            .auth()
            .userAdd(
                AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setPassword(password)
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(hasNoPassword))
                    .build());
    return client.confirm(response, response.getHeader(), "User " + name + " created");
  }

  private static String password(Client client, String user, boolean isInteractive)
      throws IOException {
    return isInteractive
        ? PasswordPrompt.askForNew(user)
        : new LineInput(client.in()).next().orElse("");
  }

  @Command(name = "passwd", description = "Changes the password of a user.")
  int changePassword(
      @Mixin Client client,
      @Parameters(paramLabel = "USER") String user,
      @Option(
              names = "--interactive",
              defaultValue = "true",
              fallbackValue = "true",
              description = "If false, read the password from the standard input (true).")
          boolean isInteractive)
      throws IOException {
    String password = password(client, user, isInteractive);
    var response =
        client
            .store()
            .auth()
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName(user)
                    .setPassword(password)
                    .build());
    return client.confirm(response, response.getHeader(), "Password updated");
  }

  @Command(name = "delete", description = "Deletes a user.")
  int delete(@Mixin Client client, @Parameters(paramLabel = "USER") String user) {
    var response =
        client.store().auth().userDelete(AuthUserDeleteRequest.newBuilder().setName(user).build());
    return client.confirm(response, response.getHeader(), "User " + user + " deleted");
  }

  @Command(name = "list", description = "Lists all users.")
  int list(@Mixin Client client) {
    var response = client.store().auth().userList(AuthUserListRequest.getDefaultInstance());
    client.print(
        Reply.of(response, response.getHeader())
            .simple(text -> response.getUsersList().forEach(text::line))
            .fields(text -> text.value("Users", quoted(response.getUsersList()))));
    return 0;
  }

  static String quoted(List<String> names) {
    return names.stream().map(QuotedText::quote).collect(Collectors.joining(" "));
  }

  @Command(name = "get", description = "Shows the roles of a user.")
  int get(
      @Mixin Client client,
      @Parameters(paramLabel = "USER") String user,
      @Option(names = "--detail", description = "Also show the permissions of the roles.")
          boolean isDetailed) {
    var response =
        client.store().auth().userGet(AuthUserGetRequest.newBuilder().setName(user).build());
    Printer printer = client.printer();
    if (!isDetailed) {
      String roles =
          response.getRolesList().stream().map(role -> " " + role).collect(Collectors.joining());
      printer.print(
          Reply.of(response, response.getHeader())
              .simple(text -> {
                text.line("User: " + user);
                text.line("Roles:" + roles);
              })
              .fields(text -> text.value("Roles", quoted(response.getRolesList()))));
      return 0;
    }
    printer.line("User: " + user);
    for (String role : response.getRolesList()) {
      printer.line("");
      printer.print(RoleCommand.show(client, role));
    }
    return 0;
  }

  @Command(name = "grant-role", description = "Gives a role to a user.")
  int grantRole(
      @Mixin Client client,
      @Parameters(index = "0", paramLabel = "USER") String user,
      @Parameters(index = "1", paramLabel = "ROLE") String role) {
    var response =
        client
            .store()
            .auth()
            .userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
    return client.confirm(
        response, response.getHeader(), "Role " + role + " is granted to user " + user);
  }

  @Command(name = "revoke-role", description = "Takes a role from a user.")
  int revokeRole(
      @Mixin Client client,
      @Parameters(index = "0", paramLabel = "USER") String user,
      @Parameters(index = "1", paramLabel = "ROLE") String role) {
    var response =
        client
            .store()
            .auth()
            .userRevokeRole(
                AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build());
    return client.confirm(
        response, response.getHeader(), "Role " + role + " is revoked from user " + user);
  }
}

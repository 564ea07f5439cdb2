package io.balsa.kv.ctl.access;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.Reply;
import io.balsa.kv.proto.AuthDisableRequest;
import io.balsa.kv.proto.AuthEnableRequest;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthStatusResponse;
import io.balsa.kv.proto.AuthUserGrantRoleRequest;
import io.grpc.StatusRuntimeException;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;

/** {@code balsactl auth} enables and disables authentication. */
@Command(
    name = "auth",
    description = "Enables and disables authentication.",
    subcommands = HelpCommand.class)
public final class AuthCommand {
  private static final String ROOT = "root";

  @Command(
      name = "enable",
      description = "Requires all clients to log in. The user root must exist.")
  int enable(@Mixin Client client) {
    AuthGrpc.AuthBlockingStub auth = client.store().auth();
    AuthEnableRequest request = AuthEnableRequest.getDefaultInstance();
    try {
      var _ = auth.authEnable(request);
    } catch (StatusRuntimeException e) {
      if (!StoreErrors.is(e, KvError.ROOT_ROLE_NOT_GRANTED)) {
        throw e;
      }
      grantRootRole(auth);
      var _ = auth.authEnable(request);
    }
    client.printer().line("Authentication Enabled");
    return 0;
  }

  private static void grantRootRole(AuthGrpc.AuthBlockingStub auth) {
    try {
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT).build());
    } catch (StatusRuntimeException e) {
      if (!StoreErrors.is(e, KvError.ROLE_EXISTS)) {
        throw e;
      }
    }
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
  }

  @Command(name = "disable", description = "Lets all clients read and write everything.")
  int disable(@Mixin Client client) {
    var _ = client.store().auth().authDisable(AuthDisableRequest.getDefaultInstance());
    client.printer().line("Authentication Disabled");
    return 0;
  }

  @Command(name = "status", description = "Shows whether authentication is enabled.")
  int status(@Mixin Client client) {
    AuthStatusResponse response =
        client.store().auth().authStatus(AuthStatusRequest.getDefaultInstance());
    client.print(
        Reply.of(response, response.getHeader())
            .simple(text -> {
              text.line("Authentication Status: " + response.getEnabled());
              text.line("AuthRevision: " + response.getAuthRevision());
            })
            .fields(text -> {
              text.value("Enabled", response.getEnabled());
              text.value("AuthRevision", response.getAuthRevision());
            }));
    return 0;
  }
}

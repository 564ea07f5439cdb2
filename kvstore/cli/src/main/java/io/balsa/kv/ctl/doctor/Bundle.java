package io.balsa.kv.ctl.doctor;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.DiagnosticsRequest;
import io.balsa.kv.proto.admin.DiagnosticsRequest.Part;
import io.balsa.kv.proto.admin.DiagnosticsResponse;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.rpc.ServerVersion;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** The zip file of {@code doctor --bundle}. Not thread-safe. */
final class Bundle {
  /** The deadline of each request for the bundle. It is longer than the time that the asked member waits for another member. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final Pattern URL_CREDENTIALS = Pattern.compile("://(?:(?!://)[^\\s\"])*@");
  private static final Pattern URL_QUERY = Pattern.compile("(://[^\\s\"?]*\\?)[^\\s\"]*(?<!\\\\)");

  private static final String README =
      """
      Diagnostics of a Balsa cluster, collected at %s through %s
      by balsactl %s.

      report.txt    what "balsactl doctor" has printed
      status.json   the report, and the members' observations behind it
      NAME-ID/      each member's versions, flags, threads, latest log lines and metrics

      Left out: stored values, passwords, tokens, the content of key and certificate files, the
      environment, and the credentials and parameters of URLs. A flag has its value only if that is
      known to be no secret. The logs omit the keys of requests, debug lines, the messages of other
      libraries, and the messages in stack traces.

      Included: host names, addresses, paths, the names of users and certificates, and key prefixes
      that have a quota or metrics. Read the files before you publish them.

      Not collected:
      %s
      """;

  private final StatusQuery.Answer answer;
  private final ZipOutputStream zip;
  private final List<String> missing = new ArrayList<>();

  private Bundle(StatusQuery.Answer answer, ZipOutputStream zip) {
    this.answer = answer;
    this.zip = zip;
  }

  /** Writes a new file, and returns what couldn't be collected. Leaves no file if it fails. */
  static List<String> write(Path file, StatusQuery.Answer answer) throws IOException {
    OutputStream out = create(file);
    try (ZipOutputStream zip = new ZipOutputStream(out)) {
      return new Bundle(answer, zip).collect();
    } catch (IOException | RuntimeException e) {
      Files.deleteIfExists(file);
      throw e;
    }
  }

  private static OutputStream create(Path file) throws IOException {
    try {
      if (!file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
        return Files.newOutputStream(file, StandardOpenOption.CREATE_NEW);
      }
      return Channels.newOutputStream(
          Files.newByteChannel(
              file,
              Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))));
    } catch (FileAlreadyExistsException e) {
      throw new CtlException(file + " exists: choose another name for --bundle");
    }
  }

  private List<String> collect() throws IOException {
    add("report.txt", ReportText.of(answer.status().getHealth()));
    add("status.json", ReportJson.text(withoutSampledPrefixes(answer.status())));
    for (MemberStatus member : answer.status().getMembersList()) {
      addMember(member);
    }
    add(
        "README.txt",
        README.formatted(
            Instant.now(),
            answer.url(),
            ServerVersion.BALSA,
            missing.isEmpty() ? "nothing" : String.join("\n", missing)));
    return missing;
  }

  /** Removes the key prefixes from the load statistics. Clients choose them, so one may contain a secret such as a session id. */
  private static ClusterStatusResponse withoutSampledPrefixes(ClusterStatusResponse all) {
    ClusterStatusResponse.Builder status = all.toBuilder();
    status.getLoadBuilder().clearPrefixes();
    status.getMembersBuilderList().stream()
        .filter(MemberStatus.Builder::hasDetails)
        .forEach(member -> member.getDetailsBuilder().getLoadBuilder().clearPrefixes());
    return status.build();
  }

  /** Also asks a member without a status, because one with a hung disk can still dump its threads. */
  private void addMember(MemberStatus member) throws IOException {
    long id = member.getMember().getID();
    String name = MemberId.nameOf(member.getMember());
    String folder = name.replaceAll("[^\\w-]", "_") + "-" + Long.toHexString(id) + "/";
    for (Part part : EnumSet.complementOf(EnumSet.of(Part.UNRECOGNIZED))) {
      String file = part.name().toLowerCase(Locale.ROOT) + ".txt";
      DiagnosticsResponse response = fetch(id, part);
      if (!response.getText().isEmpty()) {
        add(folder + file, response.getText());
      }
      if (!response.getError().isEmpty()) {
        if (part == Part.VERSIONS) { // Give up: each further part would time out too.
          missing.add("all files of " + name + ": " + response.getError());
          return;
        }
        missing.add(file + " of " + name + ": " + response.getError());
      }
    }
  }

  private DiagnosticsResponse fetch(long member, Part part) {
    if (answer.refusal().isPresent()) {
      return refused(answer.refusal().get());
    }
    try {
      return answer
          .member()
          .admin()
          .withDeadlineAfter(TIMEOUT)
          .diagnostics(DiagnosticsRequest.newBuilder().setMember(member).setPart(part).build());
    } catch (StatusRuntimeException e) {
      return refused(e.getStatus());
    }
  }

  private DiagnosticsResponse refused(Status status) {
    String reason = EndpointFailure.of(answer.url(), status).reason();
    return switch (status.getCode()) {
      // etcd's code for a missing user and for a wrong password is INVALID_ARGUMENT.
      case PERMISSION_DENIED, UNAUTHENTICATED, INVALID_ARGUMENT ->
          throw new CtlException(
              "--bundle needs the role root: log in with --user root (" + reason + ")");
      default -> DiagnosticsResponse.newBuilder().setError(reason).build();
    };
  }

  private void add(String name, String text) throws IOException {
    String anonymous = URL_CREDENTIALS.matcher(text).replaceAll("://(omitted)@");
    zip.putNextEntry(new ZipEntry(name));
    zip.write(
        URL_QUERY.matcher(anonymous).replaceAll("$1(omitted)").getBytes(StandardCharsets.UTF_8));
  }
}

package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class UndoTest {
  @TempDir private Path archive;
  private Cluster cluster;
  private StoreClient store;

  @BeforeEach
  void start() {
    cluster =
        Cluster.inProcess().size(1).flags(List.of("--balsa-backup-url=" + archive.toUri())).start();
    store = cluster.member(0).client();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private long put(String value, String... keys) {
    return Stream.of(keys).mapToLong(key -> store.put(key, value).join()).max().orElseThrow();
  }

  private List<KeyValue> keys() {
    return store.kv().range(KeySpan.ALL.range().build()).getKvsList();
  }

  private String contents() {
    return keys().stream()
        .map(kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
        .collect(Collectors.joining(" "));
  }

  private Ctl ctl(String command, InputStream in) {
    return Ctl.run(
        in, Map.of(), List.of((command + " --endpoints=" + cluster.clientUrls()).split(" ", -1)));
  }

  private Ctl ctl(int exitCode, String command) {
    Ctl result = ctl(command, InputStream.nullInputStream());
    assertThat(result.exitCode()).as("%s", result).isEqualTo(exitCode);
    return result;
  }

  /** Returns an input that confirms after the action has run. */
  private static InputStream yesAfter(Runnable action) {
    return new ByteArrayInputStream(new byte[] {'y', '\n'}) {
      @Override
      public synchronized int read(byte[] bytes, int offset, int length) {
        action.run();
        return super.read(bytes, offset, length);
      }
    };
  }

  @Test
  void writesOnlyAfterConfirmationAndOnlyOnce() {
    String undo = "undo --prefix=/ --to=" + put("old", "/a", "/b", "/same", "other");
    store.delete("/a").join();
    put("bad", "/b", "/new", "other");
    assertThat(ctl(0, undo + " --dry-run").out())
        .contains("+ /a", "~ /b", "= /new")
        .doesNotContain("same", "other", "bad");
    assertThat(ctl(0, undo + " --dry-run --values").out()).contains("\"bad\" -> \"old\"");
    assertThat(ctl(0, undo + " --dry-run -w json").out())
        .contains("\"action\":\"restore\"")
        .doesNotContain("value");
    ctl(CtlException.CANCELED, undo);
    assertThat(contents()).isEqualTo("/b=bad /new=bad /same=old other=bad");

    ctl(0, undo + " --yes");
    assertThat(contents()).isEqualTo("/a=old /b=old /new=bad /same=old other=bad");
    assertThat(ctl(0, undo + " --yes --delete-new").out()).contains("wrote 1 ");
    assertThat(contents()).isEqualTo("/a=old /b=old /same=old other=bad");
  }

  @Test
  void waitsAtARateLimitAndKeepsTheOrder() throws InterruptedException {
    String[] keys = IntStream.range(10, 40).mapToObj(i -> "/" + i).toArray(String[]::new);
    String undo =
        "undo --prefix=/ --endpoints=" + cluster.clientUrls() + " --to=" + put("old", keys);
    store.deletePrefix("/").join();
    StringWriter out = new StringWriter();
    Thread command =
        Ctl.start(yesAfter(() -> ctl(0, "limit set 127.0.0.1 0")), out, undo.split(" "));
    cluster.await(() -> out.toString().contains("too many requests"));
    ctl(0, "limit set 127.0.0.1 20");
    command.join();
    ctl(0, "limit remove 127.0.0.1");
    assertThat(keys()).map(KeyValue::getModRevision).hasSize(keys.length).isSorted();
  }

  @Test
  void changesAfterTheAccidentAreConflicts() {
    String undo = "undo --yes --prefix=/ --to=" + put("old", "/a", "/b", "/c", "/d", "/e");
    store.delete("/a").join();
    long end = put("bad", "/b", "/c", "/c", "/d");
    put("fix", "/a", "/a", "/b", "/e");
    store.delete("/d").join();
    assertThat(ctl(1, undo).out()).contains("! /a", "! /b", "! /c", "+ /d", "~ /e");
    undo += " --until=" + end;
    assertThat(ctl(1, undo).out()).contains("! /a", "! /b", "~ /c", "! /d").doesNotContain("/e");
    ctl(0, undo + " --on-conflict=skip");
    assertThat(contents()).isEqualTo("/a=fix /b=fix /c=old /e=fix");
    ctl(0, undo + " --on-conflict=overwrite");
    assertThat(contents()).isEqualTo("/a=old /b=old /c=old /d=old /e=fix");
  }

  @Test
  void changesAfterThePreviewAreConflicts() {
    String undo = "undo --prefix=/ --to=" + put("old", "/a", "/b", "/c");
    store.deletePrefix("/").join();
    assertThat(ctl(undo, yesAfter(() -> put("new", "/a"))).err()).contains("stopped after 0 keys");
    assertThat(ctl(undo + " --on-conflict=skip", yesAfter(() -> put("new", "/b"))).err())
        .contains("skipped /b");
    assertThat(contents()).isEqualTo("/a=new /b=new /c=old");
  }

  @Test
  void keysReturnInOrderOfCreationDespiteCompaction() {
    long to = put("old", "/f", "/e", "/d", "/c", "/b", "/a");
    store.deletePrefix("/").join();
    Ctl result =
        ctl("undo --prefix=/ --to=" + to, yesAfter(() -> ctl(0, "compaction " + (to + 1))));
    assertThat(keys())
        .as("%s", result)
        .extracting(kv -> kv.getModRevision() - to)
        .containsExactly(7L, 6L, 5L, 4L, 3L, 2L);
  }

  @Test
  void eachKeyGetsItsOwnRevisionInOrderOfCreation() {
    List<String> created = IntStream.range(0, 300).mapToObj(i -> "/" + (999 - i)).toList();
    // Make some values large, so that smaller requests could overtake them.
    created.forEach(key -> put("x".repeat(key.endsWith("0") ? 50_000 : 1), key));
    long deleted = keys().get(0).getModRevision() + 1;
    store.deletePrefix("/").join();
    ctl(0, "undo --yes --prefix=/ --to=" + (deleted - 1));
    assertThat(keys())
        .extracting(kv -> kv.getModRevision() - deleted)
        .containsExactlyElementsOf(LongStream.range(0, 300).mapToObj(i -> 300 - i).toList());
  }

  @Test
  void failedWriteHoldsBackAllLaterKeys() {
    put("old", "/1", "/2", "/3");
    store.leases().leaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build());
    ctl(0, "put /4 old --lease=1");
    String undo = "undo --prefix=/ --to=" + put("old", "/5", "/6", "/7");
    store.deletePrefix("/").join();
    assertThat(ctl(undo, yesAfter(() -> ctl(0, "lease revoke 1"))).err())
        .contains("stopped after 3 keys: the write of /4 failed");
    assertThat(contents()).isEqualTo("/1=old /2=old /3=old");
  }

  @Test
  void interruptedUndoContinuesWithThePrintedOptions() {
    store.leases().leaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build());
    put("old", "/a", "/b");
    ctl(0, "put /c old --lease=1");
    long to = put("old", "/d", "/e");
    store.deletePrefix("/").join();
    Ctl first =
        ctl("undo --prefix=/ --until=0s --to=" + to, yesAfter(() -> ctl(0, "lease revoke 1")));
    String options = "--to=%d --until=%d --resume=%2$d".formatted(to, to + 1);
    assertThat(first.err()).contains(options, "stopped after 2 keys");

    put("updated", "/a");
    // A write of the first run arrives late.
    Ctl second = ctl("undo --prefix=/ " + options, yesAfter(() -> put("old", "/d")));
    assertThat(second.exitCode()).as("%s", second).isZero();
    assertThat(second.err()).contains(options);
    assertThat(contents()).isEqualTo("/a=updated /b=old /d=old /e=old");
    assertThat(keys()).extracting(KeyValue::getVersion).containsExactly(2L, 1L, 1L, 1L);
  }

  @Test
  void keysKeepLiveLeasesAndLoseEndedOnesOnlyOnRequest() {
    for (int id = 1; id <= 2; id++) {
      store.leases().leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
      ctl(0, "put /" + id + " old --lease=" + id);
    }
    store.deletePrefix("/").join();
    ctl(0, "lease revoke 2");
    String undo = "undo --yes --prefix=/ --to=3";
    assertThat(ctl(0, undo).out()).contains("x /2");
    assertThat(keys()).extracting(KeyValue::getLease).containsExactly(1L);
    ctl(0, undo + " --without-ended-leases");
    assertThat(keys()).extracting(KeyValue::getLease).containsExactly(1L, 0L);
    assertThat(ctl(0, undo + " --without-ended-leases").out()).contains("nothing to undo");
  }

  @Test
  void namespaceReturnsFromBeforeTheBeginningOfItsDeletion() {
    String from = " --from=" + archive.toUri();
    cluster.await(() -> Ctl.run("backup", "status", from.strip()).exitCode() == 0);
    String namespace = "/registry/namespaces/shop";
    String terminating = "{\"metadata\":{\"deletionTimestamp\":\"2026-03-01T14:30:00Z\"}}";
    put("{\"metadata\":{}}", namespace);
    long good = put("pod", "/registry/pods/shop/a");
    String before = contents();
    put(terminating, namespace);
    store.deletePrefix("/registry/pods/").join();
    long last = put(terminating, namespace);
    store.deletePrefix(namespace).join();

    String undo = "undo --kubernetes-namespace=shop --to=";
    String found = "back to revision " + good + ": 2 to restore";
    for (long to = good; to <= last + 1; to++) {
      assertThat(ctl(0, undo + to + " --dry-run").out()).contains(found);
    }
    ctl(0, "compaction " + last);
    assertThat(ctl(1, undo + last).err()).contains("deletion", "--from");
    String fromArchive = undo + put("later", "/other") + from + " --yes";
    cluster.await(() -> ctl(fromArchive, InputStream.nullInputStream()).exitCode() == 0);
    assertThat(contents()).isEqualTo("/other=later " + before);
  }

  @Test
  void namesStayTextExceptInTheDataOfGet() {
    String name = "/x\nforged\033[1m\u009b" + (char) 0x202e;
    String endpoint = "--endpoints=" + cluster.clientUrls();
    String lease = ctl(0, "lease grant 600").out().split(" ", -1)[1];
    ctl(0, "put /first value");
    for (List<String> setUp :
        List.of(
            List.of("put", name, "value", "--lease=" + lease),
            List.of("user", "add", name, "--no-password"),
            List.of("role", "add", "team"),
            List.of("role", "grant-permission", "team", "read", name),
            List.of("quota", "set", name, "1MiB"),
            List.of("limit", "set", name, "5"))) {
      String[] arguments =
          Stream.concat(Stream.of(endpoint), setUp.stream()).toArray(String[]::new);
      assertThat(Ctl.run(arguments).exitCode()).as("%s", setUp).isZero();
    }
    for (String command :
        List.of(
            "user list",
            "user list -w json",
            "role get team",
            "quota list",
            "limit list",
            "lease timetolive --keys " + lease,
            "undo --prefix=/ --to=1 --dry-run")) {
      assertThat(ctl(0, command).out())
          .as(command)
          .contains("/x\\nforged")
          .doesNotContainPattern("[\\p{C}&&[^\\n\\t]]");
    }
    assertThat(Ctl.run(endpoint, "limit", "remove", name + "2").err()).hasLineCount(1);
    assertThat(ctl(0, "get /x --prefix").out()).isEqualTo(name + "\nvalue\n");
  }

  @Test
  void compactedValuesComeOnlyFromTheClustersOwnArchive() {
    String from = " --from=" + archive.toUri();
    cluster.await(() -> Ctl.run("backup", "status", from.strip()).exitCode() == 0);
    String undo = "undo --yes --prefix=/ --to=" + put("old", "/a");
    ctl(0, "compaction " + put("bad", "/a"));
    assertThat(ctl(1, undo).err()).contains("--from");
    cluster.await(() -> ctl(undo + from, InputStream.nullInputStream()).exitCode() == 0);
    assertThat(contents()).isEqualTo("/a=old");

    ctl(0, "compaction " + put("bad", "/a"));
    List<String> arguments =
        List.of(
            (undo + " --on-conflict=overwrite --endpoints=" + cluster.clientUrls()).split(" ", -1));
    Map<String, String> member = Map.of("ETCD_BALSA_BACKUP_URL", archive.toUri().toString());
    assertThat(Ctl.run(InputStream.nullInputStream(), member, arguments).exitCode()).isZero();
    assertThat(contents()).isEqualTo("/a=old");

    cluster.close();
    start(); // Another cluster with the same flags.
    assertThat(ctl(1, undo + from).err()).contains("history of this cluster");
  }
}

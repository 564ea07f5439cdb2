package io.balsa.examples.billing;

import static io.balsa.raft.testkit.world.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.testkit.pods.SimPod;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs the service in simulated pods. */
final class BillingTest {
  private final World world = new World(Long.getLong("sim.first", 1));
  private final SimNetwork network =
      new SimNetwork(world, SimNetwork.Quality.random(world, World.MILLI));
  private final Map<String, SimDisk> volumes = new HashMap<>();
  private final List<Long> tokens = new ArrayList<>();
  private long busyUntil;

  @Test
  void chargesNeverOverlapThroughScalingAndLostVolume() {
    world.runAndClose(
        () -> {
          Stream.of("billing-0", "billing-1", "billing-2").forEach(this::start);
          awaitCharges();
          List<SimPod> added = List.of(start("billing-3"), start("billing-4"));
          awaitCharges();
          added.forEach(pod -> pod.process().crash());
          volume("billing-0").wipe();
          start("billing-0");
          awaitCharges();
          volume("billing-1").losePower(); // The majority now needs the replaced pod.
          awaitCharges();
        });
    assertThat(tokens).isSorted().doesNotHaveDuplicates();
  }

  private SimPod start(String name) {
    ReplicatedObjects objects = new ReplicatedObjects();
    SimProcess process = world.newProcess(name);
    Billing billing =
        new Billing(objects.addLocks("locks"), (customer, token) -> slowBank(process, token));
    SimPod pod = SimPod.start(process, network, volume(name), 3, objects);
    process.spawn(() -> chargeForever(billing));
    return pod;
  }

  private static void chargeForever(Billing billing) {
    var unused = billing.charge("alice").thenRun(() -> chargeForever(billing));
  }

  private CompletableFuture<String> slowBank(SimProcess caller, long token) {
    world.check(
        () -> assertThat(world.now()).as("start of a charge").isGreaterThanOrEqualTo(busyUntil));
    busyUntil = world.now() + SECOND;
    tokens.add(token);
    CompletableFuture<String> receipt = new CompletableFuture<>();
    caller.io().schedule(Duration.ofSeconds(1), () -> receipt.complete("charged"));
    return receipt;
  }

  private SimDisk volume(String pod) {
    return volumes.computeIfAbsent(pod, name -> new SimDisk(world, name));
  }

  private void awaitCharges() {
    int expected = tokens.size() + 10;
    assertThat(world.await(() -> tokens.size() >= expected, 120 * SECOND)).isTrue();
  }

  @Test
  void documentationQuotesTheExample() throws IOException {
    String source =
        Files.readString(Path.of("src/main/java/io/balsa/examples/billing/Billing.java"));
    assertThat(Files.readString(Path.of("../../docs/library/spring-boot.md")))
        .contains(
            source.substring(source.indexOf("@RestController")),
            Files.readString(Path.of("src/main/resources/application.properties")),
            Files.readString(Path.of("kubernetes.yaml")));
  }
}

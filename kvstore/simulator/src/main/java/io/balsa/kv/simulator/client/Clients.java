package io.balsa.kv.simulator.client;

import com.google.protobuf.Message;
import io.balsa.kv.api.ApiServices;
import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The clients of one cluster, their connections, and the oracles that observe their calls. Must listen to its members. */
public final class Clients implements MemberListener {

  private final World world;
  private final Supplier<List<SimMember>> endpoints;
  private final SplittableRandom random;
  private final ConnectionFaults faults;
  private final List<CallOracle> oracles = new ArrayList<>();
  private final Set<SimTransport> transports = new LinkedHashSet<>();
  private final Map<Rpc, Message> responseTypes = new EnumMap<>(Rpc.class);
  private final List<SimCall> overdue = new ArrayList<>();
  private boolean arePatient;

  /** @param endpoints returns the members that clients know, running or not; at least one */
  public Clients(World world, Supplier<List<SimMember>> endpoints) {
    this.world = world;
    this.endpoints = endpoints;
    this.random = world.random("clients");
    this.faults = new ConnectionFaults(random);
  }

  /** Creates a client on a host of this name. Most clients identify themselves as etcd's Go client. */
  public SimClient create(String name) {
    SimClient client = new SimClient(this, name);
    return random.nextInt(4) == 0 ? client : client.header(CallTransport.CLIENT_VERSION, "3.6");
  }

  public void observe(CallOracle oracle) {
    oracles.add(oracle);
  }

  /** Begins no further faults of connections. Those in progress end within two seconds. */
  public void heal() {
    faults.heal();
  }

  /** Lets unary calls outlast their deadlines, which would hide a call that hangs. Calls that wait for a lock still expire. */
  public void setPatient(boolean patient) {
    arePatient = patient;
  }

  /** Returns a call that is open after its deadline. */
  public Optional<SimCall> overdue() {
    return overdue.stream().filter(SimCall::isOpen).findFirst();
  }

  void onDeadline(SimCall call) {
    if (arePatient && call.isOpen() && call.rpc() != Rpc.LOCK && call.rpc() != Rpc.CAMPAIGN) {
      overdue.add(call);
    } else {
      call.expire();
    }
  }

  @Override
  public void onPortClosed(MemberProcess process) {
    for (SimTransport transport : List.copyOf(transports)) {
      if (transport.process().equals(process)) {
        transport.onPortClosed();
      }
    }
  }

  void report(Consumer<CallOracle> event) {
    world.check(() -> oracles.forEach(event));
  }

  /** Returns the endpoint after this member, or a random one if the member is null or isn't an endpoint. */
  SimMember endpointAfter(@Nullable SimMember member) {
    List<SimMember> all = endpoints.get();
    int index = member == null ? -1 : all.indexOf(member);
    return all.get(index < 0 ? random.nextInt(all.size()) : (index + 1) % all.size());
  }

  Message responseType(Rpc rpc) {
    return responseTypes.computeIfAbsent(
        rpc, key -> ApiServices.prototypes(key.fullName()).response());
  }

  /** The calls that are open at their members. */
  Set<SimTransport> transports() {
    return transports;
  }

  World world() {
    return world;
  }

  ConnectionFaults faults() {
    return faults;
  }
}

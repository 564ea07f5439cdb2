package io.balsa.kv.simulator.auth;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.AuthenticateRequest;
import io.balsa.kv.proto.AuthenticateResponse;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.raft.model.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Simulated clients ("visitors") with certificates, with new, old and forged tokens, and without credentials call random members,
 * and each member that is starting. They hold calls open and stop reading while the administrator changes their rights.
 */
public final class AuthWorkload implements Workload, MemberListener {
  /** The maximum number of logins in a run, because each takes milliseconds of real time. */
  private static final int LOGINS_MAX = 10;

  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final List<Rpc> STREAMS =
      List.of(Rpc.SNAPSHOT, Rpc.SNAPSHOT, Rpc.RANGE_STREAM, Rpc.OBSERVE, Rpc.WATCH);

  private final StoreRun run;
  private final SplittableRandom random;
  private final PolicyHistory policies;
  private final PermissionOracle oracle;
  private final Administrator administrator;
  private final Attempts attempts;
  private final List<SimCall> calls = new ArrayList<>();

  /** The tokens that the clients use, the newest first. The last one is forged. */
  private final List<String> tokens = new ArrayList<>(List.of("forged.token"));

  private int logins;

  public AuthWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.policies = new PolicyHistory(run);
    this.oracle = new PermissionOracle(run, policies);
    this.administrator = new Administrator(run, () -> policies.latest().state(), this::visitSlowly);
    this.attempts = new Attempts(random, administrator::lease);
    run.cluster().addListener(this);
  }

  @Override
  public List<String> flags() {
    return List.of("--client-cert-auth=true", "--auth-token-ttl=" + pick(List.of(1, 1, 2, 300)));
  }

  @Override
  public void start() {
    administrator.act();
    repeat(
        100 * MILLI / Math.max(1, run.clients(4)),
        () -> visit(anyVisitor(), anyMember(), attempts.next()));
    repeat(200 * MILLI, () -> visit(newClient("root"), anyMember(), attempts.next(Rpc.PUT)));
    run.every(500 * MILLI, this::logIn);
  }

  /** Repeats a visitor's call periodically: five times as often while faults are active and authentication is enabled. */
  private void repeat(long nanos, Runnable visit) {
    boolean isHot = run.phase() == Phase.FAULTS && policies.latest().state().enabled();
    run.after(
        isHot ? nanos : 5 * nanos,
        () -> {
          visit.run();
          repeat(nanos, visit);
        });
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    for (long delay = MILLI; delay < SECOND; delay *= 4) {
      run.after(delay, () -> visit(anyVisitor(), process.member(), attempts.next()));
    }
  }

  /** Sometimes starts a call while a member applies a change of users or roles. Such races are the most likely to bypass a check. */
  @Override
  public void onApplying(MemberProcess process, List<Entry> commands) {
    if (!policies.at(policies.indexOf(process)).equals(policies.latest())
        && run.phase() == Phase.FAULTS
        && random.nextBoolean()) {
      run.after(0, () -> visit(anyVisitor(), anyMember(), attempts.next()));
    }
  }

  /** Opens streams that are still unread when the next change takes effect. */
  private void visitSlowly() {
    for (int i = 0; i < 3; i++) {
      Visitor visitor = new Visitor(anyVisitor().pin(anyMember()), attempts.next(pick(STREAMS)));
      visitor.start();
      visitor.call.stopReadingFor(random.nextLong(200 * MILLI));
    }
  }

  private void logIn() {
    if (run.isStopping() || logins >= LOGINS_MAX || !policies.latest().state().enabled()) {
      return;
    }
    logins++;
    AuthenticateRequest login = administrator.login(pick(Attempts.USERS));
    newClient("login")
        .anonymous()
        .<AuthenticateResponse>call(
            Rpc.AUTHENTICATE,
            login,
            TIMEOUT,
            reply -> {
              if (reply.isOk()) {
                tokens.add(0, reply.response().getToken());
                run.cluster()
                    .members()
                    .forEach(member -> visit(withToken(0), member, attempts.next()));
              }
            });
  }

  private SimClient anyVisitor() {
    String user = random.nextInt(8) == 0 ? "stranger" : pick(Attempts.USERS);
    return switch (random.nextInt(8)) {
      case 0 -> newClient("anonymous").anonymous();
      case 1, 2, 3 -> newClient(user).certificate(user);
      case 4, 5 -> withToken(random.nextInt(tokens.size()));
      default -> withToken(0);
    };
  }

  /** Returns a client with a token; age 0 is the newest. It also has root's certificate, which the member must then ignore. */
  private SimClient withToken(int age) {
    return newClient("token-" + (tokens.size() - 1 - age)).header("token", tokens.get(age));
  }

  private void visit(SimClient client, SimMember member, Attempt attempt) {
    if (!run.isStopping()) {
      new Visitor(client.pin(member), attempt).start();
    }
  }

  private final class Visitor implements Receiver<Message> {
    private final Attempt attempt;
    private final SimCall call;

    Visitor(SimClient client, Attempt attempt) {
      this.attempt = attempt;
      this.call = client.open(attempt.rpc(), this);
    }

    void start() {
      calls.add(call);
      oracle.follow(call, attempt);
      soon(this::send);
      if (random.nextInt(4) == 0) {
        call.stopReadingFor(random.nextLong(SECOND));
      }
      run.after(random.nextLong(4 * SECOND), call::cancel);
    }

    private void send() {
      call.send(attempt.request());
      if (!attempt.rpc().has(Rpc.Trait.BIDI)) {
        soon(call::halfClose);
      }
    }

    private void soon(Runnable step) {
      if (random.nextInt(4) == 0) {
        run.after(random.nextLong(SECOND), step);
      } else {
        step.run();
      }
    }

    @Override
    public void onResponse(Message response) {
      if (attempt.rpc() == Rpc.LEASE_KEEP_ALIVE) {
        run.after(
            random.nextLong(SECOND / 2), random.nextInt(8) == 0 ? call::halfClose : this::send);
      }
    }

    @Override
    public void onClose(CallStatus status) {}
  }

  @Override
  public void stop() {
    calls.forEach(SimCall::cancel);
  }

  @Override
  public Optional<String> unsettled() {
    return administrator.isCalling()
        ? Optional.of("the administrator's last change")
        : Optional.empty();
  }

  /** Checks that a new user can log in and use the token on every voter, but not after it has expired. */
  @Override
  public void check() {
    SimClient root = newClient("root");
    for (var step = administrator.missing(); step.isPresent(); step = administrator.missing()) {
      // Accept USER_EXISTS, because a visitor's cancelled call may still add the user root.
      run.served(root, step.get().rpc(), step.get().request().build(), KvError.USER_EXISTS);
    }
    run.served(
        root,
        Rpc.USER_ADD,
        AuthUserAddRequest.newBuilder().setName("carol").setPassword("secret").build());
    run.served(
        root,
        Rpc.USER_GRANT_ROLE,
        Administrator.grantRole("carol", AuthState.ROOT).request().build());
    SimClient carol = newClient("carol").user("carol", "secret");
    for (SimMember member : run.cluster().healthy()) {
      MemberContext context = member.engine().orElseThrow().context();
      run.served(carol.pin(member), Rpc.AUTH_STATUS, AuthStatusRequest.getDefaultInstance());
      run.served(carol, Rpc.RANGE, KeySpan.ALL.range().build());
      policies.compare(member.process().orElseThrow(), context.state());
    }
    run.sleep(random.nextLong(2 * SECOND));
    Visitor late = new Visitor(carol, attempts.next(Rpc.RANGE));
    late.start();
    run.awaitNone(
        () -> Optional.of(late.call).filter(SimCall::isOpen).map(call -> call + " doesn't end"));
  }

  private SimClient newClient(String name) {
    return run.cluster().clients().create(name);
  }

  private SimMember anyMember() {
    return pick(run.cluster().members());
  }

  private <T> T pick(List<T> choices) {
    return Attempts.pick(random, choices);
  }
}

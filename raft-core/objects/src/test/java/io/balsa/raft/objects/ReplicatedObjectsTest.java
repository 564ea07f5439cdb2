package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.objects.ReplicatedObject.Call;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** All tests share a group of three nodes. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ReplicatedObjectsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  interface Account {
    long deposit(long amount);

    void withdraw(long amount) throws OverdrawnException;

    void fail(boolean isCommon);

    void rename(String owner);

    @Query
    long balance();

    @Query
    List<Long> history();
  }

  static final class OverdrawnException extends Exception {
    private static final long serialVersionUID = 1L;

    OverdrawnException(String message) {
      super(message);
    }
  }

  static final class AccountState implements Account, Savable<List<Long>> {
    private List<Long> history = new ArrayList<>();

    @Override
    public long deposit(long amount) {
      history.add(amount);
      return balance();
    }

    @Override
    public void withdraw(long amount) throws OverdrawnException {
      if (amount > balance()) {
        throw new OverdrawnException("the balance is only " + balance());
      }
      history.add(-amount);
    }

    @Override
    public void fail(boolean isCommon) {
      throw isCommon ? new IllegalStateException("common") : new ArithmeticException("rare");
    }

    @Override
    public void rename(String owner) {}

    @Override
    public long balance() {
      return history.stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public List<Long> history() {
      return history;
    }

    @Override
    public List<Long> save() {
      return List.copyOf(history);
    }

    @Override
    public void load(List<Long> saved) {
      history = new ArrayList<>(saved);
    }
  }

  /** The objects of one node. */
  private static final class Bank {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedObject<Account> account =
        objects.add("account", Account.class, new AccountState());
    final ReplicatedMap<String, Long> rates = objects.addMap("rates", String.class, Long.class);
    final ReplicatedCounter ids = objects.addCounter("ids");
    final ReplicatedLocks lock = objects.addLocks("lock");
    final BlockingQueue<Map.Entry<String, Optional<Long>>> rateChanges =
        new LinkedBlockingQueue<>();
  }

  private final List<Bank> banks = Stream.generate(Bank::new).limit(3).toList();
  private MemoryGroup<SessionResult<Bytes>> group;

  @BeforeAll
  void start() {
    banks.forEach(
        bank ->
            bank.rates.setListener((key, value) -> bank.rateChanges.add(Map.entry(key, value))));
    group = new MemoryGroup<>(banks.stream().map(bank -> bank.objects).toList());
    IntStream.range(0, 3).forEach(i -> banks.get(i).objects.connect(group.node(i)).join());
  }

  @AfterAll
  void stop() {
    banks.forEach(bank -> bank.objects.close());
    group.close();
  }

  /** Many collections, such as those of {@code List.copyOf}, can't save null. */
  @Test
  @SuppressWarnings("NullAway") // Callers may not use it.
  void nullArgumentsAreRefused() {
    Account account = banks.get(0).account.sync();
    assertThatThrownBy(() -> account.rename(null))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("argument 1 of account.rename is null; use an Optional instead");
  }

  /** The call would wait for a command that can't be applied before it returns. */
  @Test
  void commandThatBlocksTheApplyThreadFailsImmediately() {
    ReplicatedObject<Account> account = banks.get(0).account;
    List<Supplier<Long>> calls =
        List.of(
            () -> account.sync().deposit(1), () -> account.async(open -> open.deposit(1)).join());
    for (Supplier<Long> call : calls) {
      assertThatThrownBy(() -> group.node(0).query(ReadMode.LOCAL, call).join())
          .hasCauseInstanceOf(IllegalStateException.class)
          .hasMessageContaining("thenCompose");
    }
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(60, TimeUnit.SECONDS);
  }

  /** A session also expires if the process was paused for longer than the TTL. */
  @Test
  void expiredSessionIsReplaced() {
    Bank bank = new Bank();
    try (MemoryGroup<SessionResult<Bytes>> single = new MemoryGroup<>(List.of(bank.objects))) {
      bank.objects.setSessionTtl(Duration.ofMinutes(2));
      bank.objects.connect(single.node(0)).join();
      assertThatThrownBy(() -> bank.objects.setSessionTtl(Duration.ofMinutes(1)))
          .isInstanceOf(IllegalStateException.class);
      assertThat(bank.account.sync().deposit(1)).isEqualTo(1);
      long session = bank.objects.connection().session().join().id();
      assertThat(single.node(0).propose(SessionStateMachine.closing(session)))
          .succeedsWithin(TIMEOUT);
      assertThat(bank.account.sync().deposit(3)).isEqualTo(4);
      bank.objects.close();
    }
  }

  @Test
  void commandsRunOnAllNodesAndQueriesSeeThem() throws Exception {
    Account first = banks.get(0).account.sync();
    long before = first.balance();
    assertThat(first.deposit(5)).isEqualTo(before + 5);
    long after = get(banks.get(1).account.async(account -> account.deposit(7)));
    assertThat(after).isEqualTo(before + 12);
    for (Bank bank : banks) {
      assertThat(bank.account.sync().balance()).isEqualTo(before + 12);
      long balance = get(bank.account.async(Account::balance));
      assertThat(balance).isEqualTo(before + 12);
    }
    first.history().clear(); // a copy
    assertThat(first.balance()).isEqualTo(before + 12);
  }

  @Test
  void exceptionsReachOnlyTheCaller() {
    Account account = banks.get(2).account.sync();
    assertThatThrownBy(() -> account.withdraw(1_000_000))
        .isInstanceOf(OverdrawnException.class)
        .hasMessageStartingWith("the balance is only");
    assertThat(banks.get(2).account.runAsync(each -> each.withdraw(1_000_000)))
        .failsWithin(60, TimeUnit.SECONDS)
        .withThrowableThat()
        .withCauseInstanceOf(OverdrawnException.class);
    assertThatThrownBy(() -> account.fail(true))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("common");
    assertThatThrownBy(() -> account.fail(false))
        .isInstanceOfSatisfying(
            ReplicatedCallException.class,
            e -> assertThat(e.type()).isEqualTo("java.lang.ArithmeticException"));
    assertThat(banks).allMatch(bank -> !bank.objects.member().node().stopped().isDone());
  }

  @Test
  void commandsOfFormerLeadersAreRefused() throws Exception {
    RaftNode<SessionResult<Bytes>> leader = group.leader();
    Bank bank =
        banks.stream()
            .filter(each -> each.objects.member().node() == leader)
            .findFirst()
            .orElseThrow();
    Account current = bank.account.during(new LeaderTerm(leader.status().term()));
    assertThat(current.deposit(1)).isPositive();
    var unused = group.moveLeader();
    assertThatThrownBy(() -> current.deposit(1))
        .isInstanceOf(SessionException.class)
        .hasMessageContaining("the leadership of term")
        .satisfies(ReplicatedObjectsTest::showsTheCaller);
  }

  @Test
  void exceptionsOfOtherThreadsGetTheStackOfTheCaller() throws Exception {
    List<RuntimeException> failures =
        CompletableFuture.supplyAsync(
                () ->
                    List.of(
                        new SessionException(SessionException.Reason.EXPIRED, true),
                        new CallTimeoutException("no result"),
                        new ReadFailedException(RejectReason.OVERLOADED),
                        new NodeStoppedException("the node was closed"),
                        new IllegalArgumentException("other")))
            .get();
    for (RuntimeException failure : failures) {
      Throwable thrown = CallerStack.addTo(failure);
      assertThat(thrown).hasSameClassAs(failure).hasMessage(failure.getMessage());
      showsTheCaller(thrown.getSuppressed().length == 0 ? thrown : thrown.getSuppressed()[0]);
    }
  }

  private static void showsTheCaller(Throwable failure) {
    assertThat(failure.getStackTrace())
        .extracting(StackTraceElement::getClassName)
        .contains(ReplicatedObjectsTest.class.getName());
  }

  @Test
  void mapReturnsPreviousValuesAndNotifiesAllNodes() throws Exception {
    ReplicatedMap<String, Long> rates = banks.get(0).rates;
    assertThat(get(rates.put("EUR", 1L))).isEmpty();
    for (Bank bank : banks) {
      assertThat(bank.rateChanges.poll(60, TimeUnit.SECONDS))
          .isEqualTo(Map.entry("EUR", Optional.of(1L)));
    }
    assertThat(get(rates.put("EUR", 2L))).contains(1L);
    assertThat(get(rates.putIfAbsent("EUR", 3L))).isFalse();
    assertThat(get(rates.replace("EUR", 2L, 4L))).isTrue();
    assertThat(get(banks.get(1).rates.get("EUR"))).contains(4L);
    assertThat(get(banks.get(1).rates.all())).isEqualTo(Map.of("EUR", 4L));
    assertThat(get(rates.remove("EUR"))).contains(4L);
    assertThat(get(rates.size())).isZero();
  }

  @Test
  void counterCountsConcurrentCallsOnce() throws Exception {
    List<CompletableFuture<Long>> calls =
        IntStream.range(0, 300).mapToObj(i -> banks.get(i % 3).ids.add(1)).toList();
    assertThat(calls.stream().map(CompletableFuture::join).distinct().count()).isEqualTo(300);
    assertThat(get(banks.get(0).ids.compareAndSet(300, 0))).isTrue();
    assertThat(get(banks.get(0).ids.compareAndSet(300, 0))).isFalse();
    CompletableFuture<Long> notified = new CompletableFuture<>();
    banks.get(1).ids.addListener(value -> notified.complete(value));
    assertThat(get(notified)).isNotNegative();
  }

  @Test
  void lockIsHeldByOneProcessAtATime() throws Exception {
    LockHold first = get(banks.get(0).lock.acquire("a"));
    CompletableFuture<LockHold> cancelled = banks.get(1).lock.acquire("a");
    CompletableFuture<LockHold> waiting = banks.get(2).lock.acquire("a");
    assertThat(get(banks.get(1).ids.get())).isNotNegative();
    assertThat(waiting).isNotDone();
    cancelled.cancel(false);
    first.close();
    LockHold second = get(waiting);
    assertThat(second.token()).isGreaterThan(first.token());
    assertThat(first.lost()).isNotDone();
    second.close();
    get(banks.get(0).lock.acquire("a")).close();
  }

  @Test
  void callsWaitForALeaderUntilTheTimeout() throws Exception {
    Bank bank = new Bank();
    MemoryNetwork network = new MemoryNetwork();
    try (RaftNode<SessionResult<Bytes>> first = startOneOfTwo("n1", bank.objects, network)) {
      bank.objects.setTimeout(Duration.ofMillis(1));
      Account impatient = bank.account.sync();
      assertThatThrownBy(impatient::balance)
          .isInstanceOf(CallTimeoutException.class)
          .hasMessage("account.balance got no result within 1 ms; no leader is known");
      assertThatThrownBy(() -> impatient.deposit(1)).isInstanceOf(CallTimeoutException.class);

      bank.objects.setTimeout(Duration.ofMinutes(1));
      CompletableFuture<Long> query = bank.account.async(Account::balance);
      CompletableFuture<Long> command = bank.account.async(account -> account.deposit(5));
      for (int i = 1; i < 10_000; i++) {
        var unused = bank.ids.add(1);
      }
      assertThat(bank.ids.add(1)).isCompletedExceptionally();
      assertThat(first.status().leader()).isEmpty();
      try (RaftNode<?> second = startOneOfTwo("n2", new Bank().objects, network)) {
        second.bootstrap();
        assertThat(get(query)).isNotNegative();
        assertThat(get(command)).isEqualTo(5);
      }
    }
  }

  private static RaftNode<SessionResult<Bytes>> startOneOfTwo(
      String id, ReplicatedObjects objects, MemoryNetwork network) {
    return objects.start(
        RaftNode.builder(NodeId.of(id), objects)
            .initialVoters(List.of(NodeId.of("n1"), NodeId.of("n2")))
            .transport(network.transport(NodeId.of(id)))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore()));
  }

  interface Tickets {
    int take();

    @Query
    int next();

    @Query
    int takeInQuery();
  }

  private static final class TicketState implements Tickets, Savable<Integer> {
    private int last;

    @Override
    public int take() {
      return ++last;
    }

    @Override
    public int next() {
      return last + 1;
    }

    @Override
    public int takeInQuery() {
      return take();
    }

    @Override
    public Integer save() {
      return last;
    }

    @Override
    public void load(Integer saved) {
      last = saved;
    }
  }

  @Test
  void queriesCannotChangeTheObject() {
    Tickets local =
        new ReplicatedObjects().add("tickets", Tickets.class, new TicketState()).local();
    assertThat(local.next()).isEqualTo(1);
    assertThatThrownBy(local::take).isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(local::takeInQuery)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("the query tickets.takeInQuery has changed the object");
  }

  @Test
  void objectsCanBeCalledThroughAnotherSession() throws Exception {
    ReplicatedObject<Account> account = banks.get(0).account;
    RaftSession<Bytes> session = get(RaftSession.open(group.node(0)));
    long before = account.sync().balance();
    long after = get(account.async(session, each -> each.deposit(5)));
    assertThat(after).isEqualTo(before + 5);
    assertThat(account.runAsync(session, each -> each.withdraw(Long.MAX_VALUE)))
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withCauseInstanceOf(OverdrawnException.class);
    assertThatThrownBy(() -> account.async(session, Account::balance))
        .isInstanceOf(IllegalArgumentException.class);
    get(session.close());
  }

  @Test
  void staleQueriesNeedNoLeader() {
    assertThat(banks.get(0).account.sync(ReadMode.LOCAL).balance()).isNotNegative();
  }

  /** The function runs before the call, so its other results would be lost. */
  @Test
  void functionMustReturnTheResultUnchanged() {
    ReplicatedObject<Account> account = banks.get(0).account;
    List<Call<Account, ?>> functions =
        List.of(
            each -> each.deposit(1) + 100,
            each -> List.of(each.deposit(1)),
            each -> each.deposit(1) + each.deposit(1));
    for (Call<Account, ?> function : functions) {
      assertThatThrownBy(() -> account.async(function))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageMatching("the function must call one method of account.* with thenApply");
    }
    assertThat(account.runAsync(each -> each.deposit(1))).succeedsWithin(TIMEOUT);
  }

  private abstract static class Stateless implements Savable<String> {
    @Override
    public String save() {
      return "";
    }

    @Override
    public void load(String saved) {}
  }

  interface Box {
    record Item(Object content) {}

    void add(List<Item> items);
  }

  private static final class BoxState extends Stateless implements Box {
    @Override
    public void add(List<Item> items) {}
  }

  interface Job {
    final class ExitException extends Exception {
      private static final long serialVersionUID = 1L;

      ExitException(int code) {
        super("code " + code);
      }
    }

    void run() throws ExitException;
  }

  private static final class JobState extends Stateless implements Job {
    @Override
    public void run() {}
  }

  @Test
  void refusalNamesTheMethodAndTheComponent() {
    ReplicatedObjects objects = new ReplicatedObjects();
    assertThatThrownBy(() -> objects.add("box", Box.class, new BoxState()))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll("argument 1 of box.add", "Item.content: java.lang.Object has");
    assertThatThrownBy(() -> objects.add("job", Job.class, new JobState()))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll("job.run declares ", "ExitException", "add a constructor");
  }

  @Test
  void unsuitableObjectsAreRefusedAtTheStart() {
    ReplicatedObjects objects = new ReplicatedObjects();
    assertThatThrownBy(() -> objects.add("a", Runnable.class, () -> {}))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("must implement Savable");
    assertThatThrownBy(() -> banks.get(0).objects.add("late", Account.class, new AccountState()))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> banks.get(0).account.async(account -> 1))
        .isInstanceOf(IllegalArgumentException.class);
  }
}

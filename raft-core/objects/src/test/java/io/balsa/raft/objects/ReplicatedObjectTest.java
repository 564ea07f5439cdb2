package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.objects.ReplicatedObject.Call;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.session.SessionListener;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** All tests share two servers and a client. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ReplicatedObjectTest {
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
      throw isCommon
          ? new IllegalStateException("common")
          : new UncheckedIOException(new IOException("rare"));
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

  /** The objects of one process. */
  private static final class Bank {
    final ReplicatedObject<Account> account;
    final ReplicatedMap<String, Long> rates;
    final ReplicatedObject<Tickets> ids;
    final BlockingQueue<Optional<Long>> rateChanges = new LinkedBlockingQueue<>();

    Bank(RaftService service) {
      account = ReplicatedObject.of(service.group("account"), Account.class);
      rates = ReplicatedMap.of(service.group("rates"), String.class, Long.class);
      ids = ReplicatedObject.of(service.group("ids"), Tickets.class);
      rates
          .events()
          .key("EUR")
          .subscribe(event -> rateChanges.add(event.value()), () -> {})
          .started()
          .join();
    }
  }

  private final List<RaftNode<?>> accounts = new CopyOnWriteArrayList<>();
  private MemoryCluster cluster;
  private RaftClient client;
  private List<Bank> banks;

  @BeforeAll
  void start(@TempDir Path dir) {
    cluster = new MemoryCluster(2, dir, this::declare);
    client = cluster.client(dialer -> dialer).connect();
    banks = Stream.of(cluster.server(0), cluster.server(1), client).map(Bank::new).toList();
  }

  private void declare(RaftServer.Builder builder) {
    builder
        .group("account", ReplicatedObject.hosting(Account.class, AccountState::new))
        .group("rates", ReplicatedMap.hosting(String.class, Long.class))
        .group("ids", ReplicatedObject.hosting(Tickets.class, TicketState::new))
        .group("loans", ReplicatedObject.hosting(Loans.class, LoanState::new))
        .group("tickets", ReplicatedObject.hosting(Tickets.class, TicketState::new))
        .onOpen((group, node) -> {
          if (group.equals("account")) {
            accounts.add(node);
          }
        });
  }

  @AfterAll
  void stop() {
    client.close();
    cluster.close();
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

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(60, TimeUnit.SECONDS);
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
            e -> assertThat(e.type()).isEqualTo("java.io.UncheckedIOException"));
    assertThat(accounts).allMatch(node -> !node.stopped().isDone());
  }

  @Test
  void commandsOfFormerLeadersAreRefused() throws Exception {
    RaftNode<?> leader =
        accounts.stream().filter(node -> node.status().isLeader()).findFirst().orElseThrow();
    Bank bank = banks.get(2);
    Account current = bank.account.during(new LeaderTerm(leader.status().term()));
    assertThat(current.deposit(1)).isPositive();
    get(leader.transferLeadership());
    assertThat(bank.account.sync().deposit(1)).isPositive();
    assertThatThrownBy(() -> current.deposit(1))
        .isInstanceOf(SessionException.class)
        .hasMessageContaining("the leadership of term")
        .satisfies(ReplicatedObjectTest::showsTheCaller);
  }

  private static void showsTheCaller(Throwable failure) {
    assertThat(failure.getStackTrace())
        .extracting(StackTraceElement::getClassName)
        .contains(ReplicatedObjectTest.class.getName());
  }

  @Test
  void mapReturnsPreviousValuesAndNotifiesAllNodes() throws Exception {
    ReplicatedMap<String, Long> rates = banks.get(0).rates;
    assertThat(get(rates.put("EUR", 1L))).isEmpty();

    assertThat(get(rates.put("EUR", 2L))).contains(1L);
    assertThat(get(rates.putIfAbsent("EUR", 3L))).isFalse();
    assertThat(get(rates.replace("EUR", 2L, 4L))).isTrue();
    assertThat(get(banks.get(1).rates.get("EUR"))).contains(4L);
    assertThat(get(banks.get(1).rates.all())).isEqualTo(Map.of("EUR", 4L));
    assertThat(get(rates.remove("EUR"))).contains(4L);
    assertThat(get(rates.size())).isZero();
    for (Bank bank : banks) {
      for (long rate : List.of(1L, 2L, 4L)) {
        assertThat(bank.rateChanges.take()).contains(rate);
      }
      assertThat(bank.rateChanges.take()).isEmpty();
    }
  }

  @Test
  void concurrentCallsTakeEffectOnce() {
    List<CompletableFuture<Integer>> calls =
        IntStream.range(0, 300).mapToObj(i -> banks.get(i % 3).ids.async(Tickets::take)).toList();
    assertThat(calls.stream().map(CompletableFuture::join).distinct().count()).isEqualTo(300);
    assertThat(banks.get(0).ids.sync().next()).isEqualTo(301);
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
    Tickets local = ReplicatedObject.of(client.group("tickets"), Tickets.class).sync();
    assertThat(local.next()).isEqualTo(1);

    assertThatThrownBy(local::takeInQuery)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("the query Tickets.takeInQuery has changed the object");
  }

  @Test
  void staleQueriesNeedNoLeader() {
    assertThat(banks.get(0).account.sync(ReadMode.LOCAL).balance()).isNotNegative();
  }

  /** The function runs before the call is sent, so anything that it computes from the result would be lost. */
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

  interface Loans {
    String borrow(boolean fails);
  }

  /** A client's interface whose result type doesn't match that of {@link Loans}, so it can't decode the results. */
  interface OtherLoans {
    List<Long> borrow(boolean fails);
  }

  private static final class LoanState extends Stateless implements Loans {
    private final ObjectContext context;

    LoanState(ObjectContext context) {
      this.context = context;
    }

    @Override
    public String borrow(boolean fails) {
      String owner = "session " + context.session();
      if (fails) {
        throw new IllegalStateException(owner);
      }
      return owner;
    }
  }

  @Test
  void unreadableResultEndsTheSessionButAnExceptionDoesNot() {
    Loans loans = ReplicatedObject.of(client.group("loans"), Loans.class).sync();
    String owner = loans.borrow(false);
    assertThatThrownBy(() -> loans.borrow(true)).hasMessage(owner);
    assertThat(loans.borrow(false)).isEqualTo(owner);

    OtherLoans other = ReplicatedObject.of(client.group("loans"), OtherLoans.class).sync();
    assertThatThrownBy(() -> other.borrow(false)).hasMessageContaining("has taken effect");
    assertThat(loans.borrow(false)).isNotEqualTo(owner);
  }

  private abstract static class Stateless implements Savable<String> {
    @Override
    public String save() {
      return "";
    }

    @Override
    public void load(String saved) {}
  }

  private static final class FailingListener extends Stateless
      implements Runnable, SessionListener {
    @Override
    public void run() {}

    @Override
    public void onSessionEnded(long session) {
      throw new IllegalStateException("expected by the test");
    }
  }

  @Test
  void exceptionAtTheEndOfASessionDoesNotStopTheReplica() {
    var machine = ReplicatedObject.hosting(Runnable.class, FailingListener::new).apply(Path.of(""));
    assertThatCode(() -> ((SessionListener) machine).onSessionEnded(1)).doesNotThrowAnyException();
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

    assertThatThrownBy(() -> ReplicatedObject.hosting(Box.class, BoxState::new))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll("argument 1 of Box.add", "Item.content: java.lang.Object has");
    assertThatThrownBy(() -> ReplicatedObject.hosting(Job.class, JobState::new))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContainingAll("Job.run declares ", "ExitException", "add a constructor");
  }

  @Test
  void unsuitableObjectsAreRefusedAtTheStart() {

    assertThatThrownBy(() -> ReplicatedObject.hosting(Runnable.class, () -> () -> {}))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining("must implement Savable");

    assertThatThrownBy(() -> banks.get(0).account.async(account -> 1))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void timeoutShowsTheCallerAndTheProblem() {
    try (RaftClient impatient =
        cluster.client(dialer -> dialer).timeout(Duration.ofMillis(300)).connect()) {
      Account absent = ReplicatedObject.of(impatient.group("absent"), Account.class).sync();
      assertThatThrownBy(absent::balance)
          .isInstanceOf(ReadFailedException.class)
          .satisfies(ReplicatedObjectTest::showsTheCaller);
      assertThatThrownBy(() -> absent.deposit(1))
          .isInstanceOf(SessionException.class)
          .hasStackTraceContaining("has no replica")
          .satisfies(ReplicatedObjectTest::showsTheCaller);
    }
  }
}

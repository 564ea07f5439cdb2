package pinned.billing;

import static org.springframework.http.HttpStatus.SERVICE_UNAVAILABLE;

import io.balsa.raft.server.ReplicatedLocks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

@RestController
@SpringBootApplication
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "1m")
public class Billing {
  private static final Logger log = LoggerFactory.getLogger(Billing.class);

  /** Another system, which should refuse a token that is lower than the customer's last one. */
  interface Bank {
    CompletableFuture<String> charge(String customer, long fencingToken);
  }

  private final ReplicatedLocks locks;
  private final Bank bank;

  Billing(ReplicatedLocks locks, Bank bank) {
    this.locks = locks;
    this.bank = bank;
  }

  /** Of all pods, only one charges a customer at a time. */
  @PostMapping("/charges/{customer}")
  public CompletableFuture<String> charge(@PathVariable("customer") String customer) {
    return locks
        .tryAcquire(customer, Duration.ofSeconds(10))
        .thenApply(hold -> hold.orElseThrow(() -> new ResponseStatusException(SERVICE_UNAVAILABLE)))
        .thenCompose(hold ->
            CompletableFuture.completedFuture(hold.token())
                .thenCompose(token -> bank.charge(customer, token))
                .whenComplete((receipt, failure) -> hold.close()));
  }

  /** Runs on one pod each time. */
  @Scheduled(cron = "*/10 * * * * *")
  @SchedulerLock(name = "reminders", lockAtLeastFor = "5s")
  public void sendReminders() {
    log.info("sending reminders");
  }

  @Bean
  static Bank bank() {
    return (customer, token) ->
        CompletableFuture.completedFuture("charged " + customer + " with token " + token + "\n");
  }

  public static void main(String[] args) {
    SpringApplication.run(Billing.class, args);
  }
}

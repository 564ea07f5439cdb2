package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** A durable workload that needs only commands, because each read returns the digest of the state. */
class CommandWorkload<S extends StateMachine<?>> implements SimDurableWorkload<S> {
  private final Function<Path, S> opener;
  private final BiFunction<SplittableRandom, Long, Bytes> commands;

  CommandWorkload(Function<Path, S> opener, BiFunction<SplittableRandom, Long, Bytes> commands) {
    this.opener = opener;
    this.commands = commands;
  }

  @Override
  public S open(Path directory) {
    return opener.apply(directory);
  }

  @Override
  public Bytes command(SplittableRandom random, long number) {
    return commands.apply(random, number);
  }

  @Override
  public Object observe(S stateMachine, long number) {
    return digest(stateMachine);
  }

  static final class InSessions<R> extends CommandWorkload<SessionStateMachine<R>>
      implements SimSessionWorkload<SessionStateMachine<R>, R> {
    InSessions(
        Function<Path, SessionStateMachine<R>> opener,
        BiFunction<SplittableRandom, Long, Bytes> commands) {
      super(opener, commands);
    }

    @Override
    public Bytes command(SplittableRandom random, long number) {
      return SessionStateMachine.withoutSession(super.command(random, number));
    }

    /**
     * Proposes one command. Its number is random instead of counted, because runs share the workload, and so large that it
     * doesn't repeat.
     */
    @Override
    public CompletableFuture<?> work(RaftSession<R> session, SplittableRandom random) {
      return session.propose(super.command(random, random.nextLong(1L << 48)));
    }
  }
}

package io.balsa.kv.lock;

import io.balsa.kv.call.Handlers;
import io.balsa.kv.keys.RequestValidator;
import io.balsa.kv.lease.LeaseFeature;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.watch.WatchFeature;

/** The Lock and Election services. Thread-safe. */
public final class LockFeature implements Feature {
  private final LockService locks;
  private final ElectionService elections;

  public LockFeature(
      MemberContext context,
      RequestValidator validator,
      LeaseFeature leases,
      WatchFeature watches) {
    LocalKvClient kv =
        new LocalKvClient(
            new LocalKvClient.Parts(
                context.router(),
                context.state(),
                validator,
                new AbandonedCalls(context.memory().requests().bytesMax() / 2),
                context.scheduler(),
                context.runtime().random(),
                leases::grant));
    this.locks = new LockService(kv, watches.hub());
    this.elections = new ElectionService(kv, watches.hub());
  }

  @Override
  public void serve(Handlers handlers) {
    locks.serve(handlers);
    elections.serve(handlers);
  }
}

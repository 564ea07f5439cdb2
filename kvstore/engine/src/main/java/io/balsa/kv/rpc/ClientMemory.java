package io.balsa.kv.rpc;

import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.rpc.MemoryPool.Account;
import java.util.function.LongSupplier;

/**
 * The memory that all clients together can make this member use. Immutable.
 *
 * @param responses the budget for responses that are being created or sent
 * @param requests the budget for large requests that are being received or processed
 * @param decodedRequests the budget for what requests take beyond their size on the wire. Separate, because a request
 *     keeps its part of {@code requests} while it waits for this one
 * @param headers the budget for large headers, which arrive before their user is known
 * @param leases the budget for the deadlines of leases, which the leader keeps
 */
public record ClientMemory(
    MemoryBudget responses,
    MemoryBudget requests,
    MemoryBudget decodedRequests,
    MemoryBudget headers,
    MemoryBudget leases,
    MemoryPool pool,
    ClientRejections rejections) {
  public static final ClientMemory UNLIMITED =
      new ClientMemory(
          MemoryBudget.UNLIMITED,
          MemoryBudget.UNLIMITED,
          MemoryBudget.UNLIMITED,
          new MemoryPool(
              Account.fixed(Long.MAX_VALUE),
              Account.fixed(Long.MAX_VALUE),
              Account.fixed(Long.MAX_VALUE)),
          new ClientRejections(() -> 0));

  /** Gives decoded requests and headers as much memory as {@code requests} each. */
  public ClientMemory(
      MemoryBudget responses,
      MemoryBudget requests,
      MemoryBudget leases,
      MemoryPool pool,
      ClientRejections rejections) {
    this(
        responses,
        requests,
        new MemoryBudget(requests.bytesMax()),
        new MemoryBudget(requests.bytesMax()),
        leases,
        pool,
        rejections);
  }

  public static ClientMemory of(MemoryPlan plan, LongSupplier nanoClock) {
    return new ClientMemory(
        new MemoryBudget(plan.bytes(Part.RESPONSES)),
        new MemoryBudget(plan.bytes(Part.REQUESTS)),
        new MemoryBudget(plan.bytes(Part.DECODED_REQUESTS)),
        new MemoryBudget(plan.bytes(Part.HEADERS)),
        new MemoryBudget(plan.leaseBytesMax()),
        MemoryPool.of(plan),
        new ClientRejections(nanoClock));
  }
}

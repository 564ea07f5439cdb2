package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.client.Failures;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.history.Completion.Type;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnResponse;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A client that makes one call at a time and records it. Switches members after failures. Single-threaded. */
public final class Client {
  private final int number;
  private final int clients;
  private final Recorder recorder;
  private final SplittableRandom random;
  private final Supplier<List<MemberCalls>> members;

  /** The number of calls with an unknown outcome. Each such call changes the client's process number. */
  private int incarnation;

  private int memberIndex;
  private long values;

  public Client(
      int number,
      int clients,
      Recorder recorder,
      SplittableRandom random,
      Supplier<List<MemberCalls>> members) {
    this.number = number;
    this.clients = clients;
    this.recorder = recorder;
    this.random = random;
    this.members = members;
    this.memberIndex = number;
  }

  public int number() {
    return number;
  }

  public SplittableRandom random() {
    return random;
  }

  /** Returns the run's clock, in nanoseconds. */
  LongSupplier clock() {
    return recorder::nanos;
  }

  /** Returns the member for the next call. */
  public MemberCalls member() {
    List<MemberCalls> all = members.get();
    return all.get(memberIndex % all.size());
  }

  public void switchMember() {
    memberIndex++;
  }

  /** Returns a value that is unique in the run. */
  public String uniqueValue() {
    return number + "." + values++;
  }

  /** Like {@link #call(KvRequest)}, for a single operation. */
  public Optional<TxnResponse> call(RequestOp op) {
    return call(KvRequest.of(op));
  }

  /** Makes the call and records it. Returns the response, or empty if the call failed. */
  public Optional<TxnResponse> call(KvRequest request) {
    return record(
        KvNotation.f(request),
        KvNotation.value(request),
        request,
        request.isReadOnly(),
        member -> request.send(member.kv()),
        response -> KvNotation.value(request, response));
  }

  /**
   * @param harmless whether the request can't change the store, so that a failed call certainly had no effect
   * @param notation converts the response to its value in the history file
   */
  <A> Optional<A> record(
      String f,
      @Nullable Object value,
      Object request,
      boolean harmless,
      Function<MemberCalls, A> call,
      Function<A, Object> notation) {
    MemberCalls member = member();
    Operation operation = recorder.begin(number + clients * incarnation, f, value, request);
    try {
      A response = call.apply(member);
      recorder.end(operation, Type.OK, notation.apply(response), response, "");
      if (random.nextInt(20) == 0) {
        switchMember();
      }
      return Optional.of(response);
    } catch (StatusRuntimeException failure) {
      boolean noEffect = harmless || Failures.hadNoEffect(failure);
      recorder.end(
          operation, noEffect ? Type.FAIL : Type.INFO, value, null, Failures.text(failure));
      if (!noEffect) {
        incarnation++;
      }
      member.reconnect();
      switchMember();
      return Optional.empty();
    }
  }
}

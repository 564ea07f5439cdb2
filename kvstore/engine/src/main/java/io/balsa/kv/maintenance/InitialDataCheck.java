package io.balsa.kv.maintenance;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.Member;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.MemberDirectory;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.rpc.ResponseMemory;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.HashKv;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares all data of a member with that of the other members before the member serves requests, like etcd's
 * {@code InitialCorruptCheck}. Without this check, {@link ConsistencyChecker} would detect existing damage only when
 * the damaged keys are used.
 */
public final class InitialDataCheck {
  private static final Logger log = LoggerFactory.getLogger(InitialDataCheck.class);

  /** The timeout for a running member's checksum. The member must read all its data to compute the checksum. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

  /** The revision of an empty store. */
  private static final long FIRST_REVISION = 1;

  private InitialDataCheck() {}

  /** Answers the checks of the other members. */
  static void serve(RaftRuntime runtime, KvStateMachine state, PeerCalls peers) {
    // A single thread, because a hash reads all data. Several would delay the reads of clients.
    Scheduler thread = Scheduler.ofThreads(runtime, "kv-peer-hash", 1);
    peers.serve(
        PeerMethod.DATA_HASH,
        (request, caller) -> {
          CompletableFuture<HashKVResponse> response = new CompletableFuture<>();
          thread.read(
              new ResponseMemory(MemoryBudget.UNLIMITED, 1),
              response,
              () -> responseOf(state.hashKv(request.getRevision())));
          return response;
        });
  }

  private static HashKVResponse responseOf(HashKv hash) {
    return HashKVResponse.newBuilder()
        .setHash(hash.hash())
        .setCompactRevision(hash.compactedRevision())
        .build();
  }

  /**
   * Blocks until the other members have responded, half a minute at most. Members that don't respond are ignored. The
   * transport must be running, and the node must not have started yet, so that damaged data never reaches other members.
   *
   * @throws DataCorruptionException if a majority agrees on data that differs from this member's
   * @throws StartupException if it is unknown which data is correct
   */
  public static void run(MemberContext member, MemberDirectory known, PeerCalls peers) {
    log.info("comparing all data with the other members before serving requests");
    HashKv own = member.state().hashKv(0);
    if (own.hashRevision() <= FIRST_REVISION) {
      return;
    }
    List<Member> voters = known.members().stream().filter(other -> !other.getIsLearner()).toList();
    Map<String, HashKVResponse> others = hashes(member, peers, voters, own.hashRevision());
    String details =
        "revision "
            + own.hashRevision()
            + ", members that responded: "
            + peers.names().inText(others.keySet().toString());
    boolean isVoter = voters.stream().anyMatch(voter -> voter.getID() == member.self().value());
    switch (compare(own, isVoter, List.copyOf(others.values()), voters.size())) {
      case CONFIRMED, UNDECIDED ->
          log.info("the comparison found no damage to this member's data; starting: {}", details);
      case OUTVOTED ->
          throw new DataCorruptionException.Outvoted(
              "this member's data differs from the majority's (" + details + ")");
      case NO_MAJORITY ->
          throw new StartupException(
              "the members' data differs, and no majority agrees ("
                  + details
                  + "). Start this member again when all others are running. If they are, find out which"
                  + " member has the correct data and replace the others, or start without the"
                  + " feature gate InitialCorruptCheck to use the data as it is");
    }
  }

  private static Map<String, HashKVResponse> hashes(
      MemberContext member, PeerCalls peers, List<Member> voters, long revision) {
    HashKVRequest query = HashKVRequest.newBuilder().setRevision(revision).build();
    Map<String, CompletableFuture<HashKVResponse>> requests = new TreeMap<>();
    for (Member voter : voters) {
      MemberId id = new MemberId(voter.getID());
      if (!id.equals(member.self())) {
        requests.put(
            id.toString(),
            peers.call(id.toNodeId(), PeerMethod.DATA_HASH, query, null, READ_TIMEOUT));
      }
    }
    Map<String, HashKVResponse> hashes = new TreeMap<>();
    requests.forEach((id, request) -> {
      try {
        hashes.put(id, member.runtime().join(request));
      } catch (CompletionException e) {
        log.info(
            "skipping member {} in the data comparison: {}",
            peers.names().inText(id),
            String.valueOf(e.getCause()));
      }
    });
    return hashes;
  }

  /** Compares this member's checksum with those of the other voters that responded. */
  static HashVerdict compare(HashKv own, boolean isVoter, List<HashKVResponse> others, int voters) {
    // Checksums are comparable only if the histories were compacted at the same revision.
    List<Integer> votes =
        others.stream()
            .filter(other -> other.getCompactRevision() == own.compactedRevision())
            .map(HashKVResponse::getHash)
            .collect(Collectors.toCollection(ArrayList::new));
    // Even without a majority, distrust the data if all answers contradict it. Unlike the periodic
    // check, this check isn't repeated, so it can't wait for the missing members.
    boolean isOnlyContradicted = !votes.isEmpty() && !votes.contains(own.hash());
    if (isVoter) {
      votes.add(own.hash());
    }
    HashVerdict verdict = HashVerdict.of(own.hash(), votes, voters);
    return verdict == HashVerdict.UNDECIDED && isOnlyContradicted
        ? HashVerdict.NO_MAJORITY
        : verdict;
  }
}

package io.balsa.raft.archive;

import io.balsa.raft.model.Internal;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Which timeline owns an archive, as of one reading of its claims and heartbeats (decision 78). No clock decides it.
 * Thread-safe. Methods block while they read.
 */
@Internal
public final class Ownership {
  private final Archive archive;
  private final SortedSet<String> ids;

  /** Every {@link Claim} to the archive's ownership, in the order of the claims' epochs. */
  private final List<Claim> claims;

  private final Map<String, TimelineHead> heads = new TreeMap<>();

  /** The ownership status of a timeline in its archive. */
  public enum Role {
    /** The current owner, from which a restore reads by default. */
    OWNER,
    /**
     * A timeline that will become the archive's owner if no other timeline is written for a while. Until then, a restore must
     * specify which timeline to read.
     */
    CANDIDATE,
    /** A former owner. A restore to a moment of its ownership reads from it. */
    FORMER,
    /** A timeline that began while another one was still being written, as in a test of a restore. It has never owned the archive. */
    REHEARSAL,
    /** A timeline whose {@link Claim} to the archive's ownership is missing or damaged. */
    UNKNOWN
  }

  /** Reports that a reader must name a timeline, because more than one may have the latest data. */
  public static final class AmbiguousException extends IOException {
    private static final long serialVersionUID = 1L;

    AmbiguousException(String message) {
      super(message);
    }
  }

  /**
   * Reads the timeline ids, then the claims, then the heads. A new timeline accesses them in the opposite order, so a race never
   * makes its claim seem missing, or voided by another timeline's heartbeat.
   */
  Ownership(Archive archive) throws IOException {
    this.archive = archive;
    this.ids = archive.timelineIds();
    this.claims =
        Listing.all(archive.store, Claim.PREFIX).stream()
            .flatMap(name -> Claim.parse(name).stream())
            .toList();
    for (String id : ids) {
      archive.read(id).intactHead().ifPresent(head -> heads.put(id, head));
    }
  }

  /** Returns the ids of all timelines, in the order in which they last claimed the archive's ownership. */
  public List<String> timelines() {
    return ids.stream()
        .sorted(Comparator.comparing(id -> claimOf(id).map(Claim::epoch).orElse(0L)))
        .toList();
  }

  /** Returns the record of how far a timeline was uploaded; empty if this record is missing or damaged. */
  public Optional<TimelineHead> head(String timeline) {
    return Optional.ofNullable(heads.get(timeline));
  }

  /** Returns the owning timeline, or any one if several have taken over at once. Unlike a restore, doesn't check for a conflict. */
  public Optional<String> owner() {
    return owners().stream().map(Claim::timeline).filter(ids::contains).findFirst();
  }

  /**
   * Returns why no new timeline may begin in this archive, if the owner's snapshots have another version's format. The new
   * timeline would take the archive over, and delete those snapshots when they expire.
   */
  public Optional<UnsupportedFormatException> foreignFormat() throws IOException {
    Optional<String> owner = owner();
    return owner.isEmpty()
        ? Optional.empty()
        : archive
            .read(owner.get())
            .foreignFormat()
            .map(refusal ->
                refusal.withAdvice(
                    "Leave this archive to that version, and use an empty location"));
  }

  /** Returns the timeline that is about to become the owner: the only candidate, provided that the present owner is uncontested. */
  public Optional<String> successor() throws IOException {
    List<String> candidates = new ArrayList<>();
    for (String id : ids) {
      if (role(id) == Role.CANDIDATE) {
        candidates.add(id);
      }
    }
    return candidates.size() == 1 && conflict().isEmpty()
        ? Optional.of(candidates.get(0))
        : Optional.empty();
  }

  public Role role(String timeline) throws IOException {
    Claim claim = claimOf(timeline).orElse(null);
    if (claim == null) {
      return Role.UNKNOWN;
    } else if (!claim.isPending()) {
      return claim.epoch() == epoch() ? Role.OWNER : Role.FORMER;
    }
    try {
      return claim.epoch() > epoch() && aliveSince(claim).isEmpty()
          ? Role.CANDIDATE
          : Role.REHEARSAL;
    } catch (ArchiveException damaged) {
      return Role.UNKNOWN;
    }
  }

  /**
   * Returns the timelines that have owned the archive, the present owner first.
   *
   * @throws IOException if the archive is empty, or another timeline may have the latest data
   */
  List<String> lineage() throws IOException {
    if (ids.isEmpty()) {
      throw new IOException(
          "the archive is empty: check its location, and the log of the cluster that should write it");
    } else if (ids.size() == 1
        && owners().stream().allMatch(owner -> ids.contains(owner.timeline()))) {
      return List.copyOf(ids);
    }
    Optional<String> doubt = conflict();
    List<String> lineage = new ArrayList<>();
    for (String id : timelines()) {
      Role role = role(id);
      if (role == Role.OWNER || role == Role.FORMER) {
        lineage.add(0, id);
      } else if (role == Role.CANDIDATE && doubt.isEmpty()) {
        doubt =
            Optional.of(
                "timeline "
                    + id
                    + " has begun. Unless it is a rehearsal, it has the latest changes, and takes over within three minutes");
      }
    }
    if (doubt.isEmpty() && !ids.contains(owners().get(0).timeline())) {
      doubt = Optional.of("the owner " + owners().get(0).timeline() + " has no objects");
    }
    if (doubt.isPresent()) {
      throw new AmbiguousException(
          "can't choose among the timelines %s, because %s: specify one"
              .formatted(ids, doubt.get()));
    }
    return lineage;
  }

  /** Describes an ownership conflict, because of which the owner may lack the latest data. A pending claim is no conflict. */
  Optional<String> conflict() throws IOException {
    List<Claim> owners = owners();
    if (owners.stream().map(Claim::timeline).distinct().count() != 1) {
      return Optional.of(
          owners.isEmpty()
              ? "no timeline owns the archive"
              : owners.stream().map(Claim::timeline).toList()
                  + " have taken over at the same time");
    }
    try {
      return conflictWith(owners.get(0));
    } catch (ArchiveException damaged) {
      return Optional.ofNullable(damaged.getMessage());
    }
  }

  private Optional<String> conflictWith(Claim owner) throws IOException {
    for (String id : ids) {
      if (role(id) == Role.UNKNOWN && !beatsAt(owner).containsKey(id)) {
        return Optional.of("timeline " + id + " has lost its claim");
      }
    }
    List<String> alive = owner.kind() == Claim.Kind.PRESUMED ? aliveSince(owner) : List.of();
    // Ignores timelines with only a pending claim, which stop by themselves after losing the race.
    // Also ignores timelines without a head, because a missing head doesn't show that they
    // continue.
    return alive.stream()
        .filter(id -> heads.containsKey(id) && claimOf(id).filter(Claim::isPending).isEmpty())
        .findFirst()
        .map(id -> "timeline %s has continued after %s took over".formatted(id, owner.timeline()));
  }

  /** Returns the epoch of the owner's {@link Claim}, which rises with each takeover of the archive; 0 if there is no owner. */
  long epoch() {
    return claims.stream()
        .filter(claim -> !claim.isPending())
        .mapToLong(Claim::epoch)
        .max()
        .orElse(0);
  }

  List<Claim> owners() {
    long epoch = epoch();
    return claims.stream().filter(claim -> !claim.isPending() && claim.epoch() == epoch).toList();
  }

  /** Returns the {@link Claim} by which a timeline last became the archive's owner, or else its latest pending claim. */
  Optional<Claim> claimOf(String timeline) {
    return claims.stream()
        .filter(claim -> claim.timeline().equals(timeline))
        .max(Comparator.comparing((Claim claim) -> !claim.isPending()).thenComparing(Claim::epoch));
  }

  boolean isFenced(Claim former) {
    return claims.stream()
        .anyMatch(later -> later.kind() == Claim.Kind.ORDERED && later.epoch() > former.epoch());
  }

  /** Returns the last {@linkplain TimelineHead#beat heartbeat} of each timeline except the given one, by id; 0 if none is stored. */
  SortedMap<String, Long> beatsExcept(String timeline) {
    SortedMap<String, Long> beats = new TreeMap<>();
    Stream.concat(ids.stream(), owners().stream().map(Claim::timeline))
        .filter(id -> !id.equals(timeline))
        .forEach(id -> beats.put(id, beatOf(id)));
    return beats;
  }

  /**
   * Returns the other timelines whose heartbeat has changed since the claim. A head that has vanished counts as a change, because
   * an interrupted put can remove it.
   */
  List<String> aliveSince(Claim claim) throws IOException {
    if (ids.stream().allMatch(claim.timeline()::equals)) {
      return List.of();
    }
    return beatsAt(claim).entrySet().stream()
        .filter(old -> ids.contains(old.getKey()) && beatOf(old.getKey()) != old.getValue())
        .map(Map.Entry::getKey)
        .toList();
  }

  private long beatOf(String timeline) {
    return head(timeline).map(TimelineHead::beat).orElse(0L);
  }

  private SortedMap<String, Long> beatsAt(Claim claim) throws IOException {
    return archive.get(claim.name(), ObjectCodec::beats);
  }
}

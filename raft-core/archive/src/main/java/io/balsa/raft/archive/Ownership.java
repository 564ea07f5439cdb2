package io.balsa.raft.archive;

import io.balsa.raft.model.Internal;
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

  /** In the order of their epochs. */
  private final List<Claim> claims;

  private final Map<String, TimelineHead> heads = new TreeMap<>();

  /** What a timeline is to its archive. */
  public enum Role {
    /** Restores use it by default. */
    OWNER,
    /** Will become the owner if the others stay silent. Until then, a restore must name a timeline. */
    CANDIDATE,
    /** Was the owner, and restores of its time use it. */
    FORMER,
    /** Began while another timeline was alive, and has never owned the archive. */
    REHEARSAL,
    /** Its claim is lost or damaged. */
    UNKNOWN
  }

  /** Reports that a reader must name a timeline, because more than one may have the latest data. */
  public static final class AmbiguousException extends IOException {
    private static final long serialVersionUID = 1L;

    AmbiguousException(String message) {
      super(message);
    }
  }

  /** Reads in the opposite order of a writer, so a new timeline never seems to lack its claim, or to be outlived. */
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

  /** Returns the ids of all timelines, in the order of their latest claims. */
  public List<String> timelines() {
    return ids.stream()
        .sorted(Comparator.comparing(id -> claimOf(id).map(Claim::epoch).orElse(0L)))
        .toList();
  }

  /** Returns the head of a timeline, unless it is missing or damaged. */
  public Optional<TimelineHead> head(String timeline) {
    return Optional.ofNullable(heads.get(timeline));
  }

  /** Returns the owner, or any of several. Unlike a restore, doesn't check whether others contest it. */
  public Optional<String> owner() {
    return owners().stream().map(Claim::timeline).filter(ids::contains).findFirst();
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

  /** Describes why the owner may not have the latest data, unless that is only a candidate. */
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
    // A candidate that has lost the race stops by itself, and a missing head is no sign of life
    // here.
    return alive.stream()
        .filter(id -> heads.containsKey(id) && claimOf(id).filter(Claim::isPending).isEmpty())
        .findFirst()
        .map(id -> "timeline %s has continued after %s took over".formatted(id, owner.timeline()));
  }

  /** Returns the epoch of the owner; 0 if there is none. */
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

  /** Returns the claim by which a timeline last became the owner, or else its latest pending one. */
  Optional<Claim> claimOf(String timeline) {
    return claims.stream()
        .filter(claim -> claim.timeline().equals(timeline))
        .max(Comparator.comparing((Claim claim) -> !claim.isPending()).thenComparing(Claim::epoch));
  }

  boolean isFenced(Claim former) {
    return claims.stream()
        .anyMatch(later -> later.kind() == Claim.Kind.ORDERED && later.epoch() > former.epoch());
  }

  /** Returns the heartbeats of all timelines but one; 0 for those without a head. */
  SortedMap<String, Long> beatsExcept(String timeline) {
    SortedMap<String, Long> beats = new TreeMap<>();
    Stream.concat(ids.stream(), owners().stream().map(Claim::timeline))
        .filter(id -> !id.equals(timeline))
        .forEach(id -> beats.put(id, beatOf(id)));
    return beats;
  }

  /** Returns the timelines that were written after a claim. A put that is cut off can also remove a head. */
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

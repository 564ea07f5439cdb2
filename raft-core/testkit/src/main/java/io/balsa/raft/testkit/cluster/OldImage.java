package io.balsa.raft.testkit.cluster;

import io.balsa.raft.testkit.world.World;
import org.jspecify.annotations.Nullable;

/**
 * Returns one host of the settled cluster to an image from the time of the faults. The others have all commands by then, so the cluster
 * has no excuse for losing one. A rollback of several hosts, or during the faults, can lose commands by design.
 */
final class OldImage {
  private final Datacenter center;
  private final Host host;
  private @Nullable Directory image;

  OldImage(Datacenter center, Site site) {
    this.center = center;
    this.host = center.pick(site.first);
  }

  void take() {
    if (host.site.damage.toleratesLoss()
        && host.server().isPresent()
        && host.cluster() == host.site.cluster
        && (image == null || center.oneIn(4))) {
      center.note(host, "is saved as an image");
      image = host.directory.copy(center.world);
    }
  }

  /** Returns whether the host has got its image. One that could bring a deleted group or an earlier era back isn't used. */
  boolean restore() {
    Site site = host.site;
    if (image == null
        || !site.damage.toleratesLoss()
        || site.damage.recoveries > 0
        || GroupCalls.NAMES.stream().anyMatch(name -> site.groups.deletions(name) > 0)) {
      return false;
    }
    center.world.sleep(2 * World.SECOND);
    center.note(host, "returns to its image");
    center.world.reached("IMAGE_RESTORED");
    site.damage.mayHaveLostMajority = false;
    site.damage.onLoss(host.name);
    var unused = host.mount(image, 0);
    return true;
  }
}

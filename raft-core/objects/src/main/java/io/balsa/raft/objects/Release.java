package io.balsa.raft.objects;

/**
 * The versions that decide what a replica may write.
 *
 * @param own the version of this replica's code
 * @param finalized the group's version. Code of this version must be able to read the snapshots, results and events
 */
record Release(int own, int finalized) {
  /** The release that allows the fields of all versions. */
  static final Release ANY = new Release(Additions.ALL, Additions.ALL);

  Release withFinalized(int version) {
    return new Release(own, version);
  }
}

/**
 * The tool {@code balsactl}: a client with the commands of etcdctl, which also saves and restores snapshots, and inspects the
 * Raft log of a stopped member.
 */
@NullMarked
package io.balsa.kv.ctl;

import org.jspecify.annotations.NullMarked;

/** Keeps the members of a group equal to the pods of a StatefulSet; see {@link io.balsa.raft.pods.PodMembership}. */
@NullMarked
package io.balsa.raft.pods;

import org.jspecify.annotations.NullMarked;

/** Runs replicated objects in the pods of a simulated StatefulSet. */
@NullMarked
package io.balsa.raft.testkit.pods;

import org.jspecify.annotations.NullMarked;

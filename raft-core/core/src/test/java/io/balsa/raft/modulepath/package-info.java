/** A program on the module path. Packages of a module are not loaded from the class path, so it needs its own. */
@NullMarked
package io.balsa.raft.modulepath;

import org.jspecify.annotations.NullMarked;

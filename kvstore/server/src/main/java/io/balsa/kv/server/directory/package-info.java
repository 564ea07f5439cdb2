/** The data directory of a member, with its identity, lock, format version and record of repairs. */
@NullMarked
package io.balsa.kv.server.directory;

import org.jspecify.annotations.NullMarked;

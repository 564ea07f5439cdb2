/** The store's continuous archive: writing it on the leader, and replaying it. */
@NullMarked
package io.balsa.kv.backup;

import org.jspecify.annotations.NullMarked;

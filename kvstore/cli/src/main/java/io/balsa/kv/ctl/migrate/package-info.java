/**
 * Standby clusters, which follow a running cluster by watch or an archive, and the migration, which uses one.
 *
 * <p>All classes are used by the thread of the command. Depends on the generated API, {@code backup}, {@code state.auth} and
 * {@code maintenance}.
 */
@NullMarked
package io.balsa.kv.ctl.migrate;

import org.jspecify.annotations.NullMarked;

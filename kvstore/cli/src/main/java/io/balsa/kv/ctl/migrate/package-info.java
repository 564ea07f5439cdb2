/**
 * The migration of a running cluster: a standby cluster follows it by watch, and is promoted at the end.
 *
 * <p>All classes are used by the thread of the command. Depends on the generated API, {@code state.auth} and
 * {@code maintenance}.
 */
@NullMarked
package io.balsa.kv.ctl.migrate;

import org.jspecify.annotations.NullMarked;

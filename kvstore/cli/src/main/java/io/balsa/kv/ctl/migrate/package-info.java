/**
 * Standby clusters, which follow a running cluster or an archive, and their promotion.
 *
 * <p>All classes are used by the thread of the command. Depends on the generated API, {@code backup}, {@code state.auth} and
 * {@code maintenance}.
 */
@NullMarked
package io.balsa.kv.ctl.migrate;

import org.jspecify.annotations.NullMarked;

/**
 * The common mechanism by which sessions, locks and job leases expire (decision 95). Internal. The package depends on the API
 * package, {@code spi} and {@code model}, and runs on a serial executor of the node's runtime.
 */
@NullMarked
package io.balsa.raft.expiry;

import org.jspecify.annotations.NullMarked;

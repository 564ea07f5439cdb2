/**
 * The call layer between the transports and the features (decision 40). {@link io.balsa.kv.call.Rpc} is the table of all
 * RPCs. A transport passes each call to the {@link io.balsa.kv.call.Dispatcher}, which applies the checks that the table
 * demands, and runs a feature's handler with a {@link io.balsa.kv.call.Call}. No method blocks.
 */
@NullMarked
package io.balsa.kv.call;

import org.jspecify.annotations.NullMarked;

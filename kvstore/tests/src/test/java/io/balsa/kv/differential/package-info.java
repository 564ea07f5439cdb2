/**
 * Compares the responses of a real etcd and Balsa to the same requests.
 *
 * <p>{@link io.balsa.kv.differential.DifferentialTest} sends random operations over gRPC;
 * {@link io.balsa.kv.differential.GatewayDifferentialTest} sends the JSON examples of etcd's documentation.
 * {@link io.balsa.kv.differential.KnownDifference} lists the intended differences.
 */
@NullMarked
package io.balsa.kv.differential;

import org.jspecify.annotations.NullMarked;

/** gRPC calls to one member without retries, and the classification of their failures. Thread-safe. */
@NullMarked
package io.balsa.examples.chaos.client;

import org.jspecify.annotations.NullMarked;

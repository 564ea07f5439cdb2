/**
 * Checks after the run whether the responses that clients received satisfy the documented guarantees. Doesn't use the
 * server's code. Stateless.
 */
@NullMarked
package io.balsa.examples.chaos.checker;

import org.jspecify.annotations.NullMarked;

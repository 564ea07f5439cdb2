/** {@code examples/bin/tickets}: a replicated object on three processes. docs/library/getting-started.md quotes it. */
@NullMarked
package io.balsa.examples.tickets;

import org.jspecify.annotations.NullMarked;

/** Requests and events of the store, and the state that follows from them. Values are immutable; a replay is single-threaded. */
@NullMarked
package io.balsa.examples.chaos.model;

import org.jspecify.annotations.NullMarked;

/**
 * Requests, responses and a reference model of the store. Independent of the server's code. Values are immutable; a
 * replay is single-threaded.
 */
@NullMarked
package io.balsa.examples.chaos.model;

import org.jspecify.annotations.NullMarked;

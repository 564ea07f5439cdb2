/** Runs whole members of the store, their clients and their operator in virtual time, under one seed. */
@NullMarked
package io.balsa.kv.simulator;

import org.jspecify.annotations.NullMarked;

/** The members of a chaos run: real processes that reach each other through fault-injecting proxies. */
@NullMarked
package io.balsa.examples.chaos.cluster;

import org.jspecify.annotations.NullMarked;

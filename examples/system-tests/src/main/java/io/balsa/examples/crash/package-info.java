/**
 * {@code examples/bin/crash-rounds}: repeatedly kills members under load and checks all acknowledged writes on every
 * member.
 */
@NullMarked
package io.balsa.examples.crash;

import org.jspecify.annotations.NullMarked;

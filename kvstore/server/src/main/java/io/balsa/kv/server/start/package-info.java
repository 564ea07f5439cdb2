/** The pure decision which member a starting process becomes. */
@NullMarked
package io.balsa.kv.server.start;

import org.jspecify.annotations.NullMarked;

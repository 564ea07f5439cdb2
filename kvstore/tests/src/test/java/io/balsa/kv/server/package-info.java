/** Tests of complete members and clusters. */
@NullMarked
package io.balsa.kv.server;

import org.jspecify.annotations.NullMarked;

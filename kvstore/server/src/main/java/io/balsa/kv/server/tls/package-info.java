/** The certificates and TLS contexts of a member, from its flags. */
@NullMarked
package io.balsa.kv.server.tls;

import org.jspecify.annotations.NullMarked;

@NullMarked
package io.balsa.kv.server.tls;

import org.jspecify.annotations.NullMarked;

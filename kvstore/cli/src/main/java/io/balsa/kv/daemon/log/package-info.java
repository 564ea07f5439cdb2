/** The server's own log: its settings, formats and outputs. Built on logback. */
@NullMarked
package io.balsa.kv.daemon.log;

import org.jspecify.annotations.NullMarked;

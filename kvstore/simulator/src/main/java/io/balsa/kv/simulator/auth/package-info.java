/** An administrator changes users and roles, visitors try every call, and an oracle checks what they are served. */
@NullMarked
package io.balsa.kv.simulator.auth;

import org.jspecify.annotations.NullMarked;

/**
 * Users, roles and permissions as replicated state, the commands that change them, and the authorization of requests.
 *
 * <p>Authorization depends only on replicated state, so every member makes the same decision at the same log index. All
 * objects are immutable.
 */
@NullMarked
package io.balsa.kv.state.auth;

import org.jspecify.annotations.NullMarked;

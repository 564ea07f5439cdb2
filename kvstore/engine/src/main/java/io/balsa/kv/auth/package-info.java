/**
 * Authentication of client calls: tokens, passwords, and the Auth service of the etcd v3
 * API.
 *
 * <p>The package {@code state.auth} contains the replicated users, roles and permissions. Handlers
 * run on event loops and never block; passwords are hashed on separate threads.
 */
@NullMarked
package io.balsa.kv.auth;

import org.jspecify.annotations.NullMarked;

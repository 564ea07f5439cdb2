/**
 * The Admin service: the status of the whole cluster, the tree of keys and the history of a key, for the web console and
 * other tools of operators.
 */
@NullMarked
package io.balsa.kv.admin;

import org.jspecify.annotations.NullMarked;

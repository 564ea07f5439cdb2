/**
 * The web console: static files, which are ECMAScript modules and run in the browser as they are. The console reads and
 * changes the cluster only through the JSON API.
 */
@NullMarked
package io.balsa.kv.http.console;

import org.jspecify.annotations.NullMarked;

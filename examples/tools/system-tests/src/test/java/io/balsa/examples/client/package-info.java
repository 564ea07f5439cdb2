/** Tests of third-party clients with real server processes. */
@NullMarked
package io.balsa.examples.client;

import org.jspecify.annotations.NullMarked;

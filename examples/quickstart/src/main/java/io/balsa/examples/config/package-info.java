/** {@code examples/bin/config}: a configuration service with subscribers, and registrations that end with their process. */
@NullMarked
package io.balsa.examples.config;

import org.jspecify.annotations.NullMarked;

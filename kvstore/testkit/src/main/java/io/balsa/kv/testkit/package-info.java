/** The JUnit extension for applications. The subpackages are the harness of Balsa's own tests and launchers. */
@NullMarked
package io.balsa.kv.testkit;

import org.jspecify.annotations.NullMarked;

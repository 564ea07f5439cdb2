/** The JUnit extension for applications. */
@NullMarked
package io.balsa.kv.testkit;

import org.jspecify.annotations.NullMarked;

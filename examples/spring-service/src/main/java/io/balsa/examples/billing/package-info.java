/** A Spring Boot service with a lock and a job; see {@code docs/library/spring-boot.md}. */
@NullMarked
package io.balsa.examples.billing;

import org.jspecify.annotations.NullMarked;

/** {@code examples/bin/jobs}: a job queue with workers. docs/library/workers.md quotes it. */
@NullMarked
package io.balsa.examples.jobs;

import org.jspecify.annotations.NullMarked;

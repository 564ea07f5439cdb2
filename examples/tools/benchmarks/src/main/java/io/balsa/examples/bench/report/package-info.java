/** Reports: a table for people, JSON lines for programs. */
@NullMarked
package io.balsa.examples.bench.report;

import org.jspecify.annotations.NullMarked;

/** The calls that the API servers of a Kubernetes cluster make to their store: {@code bench fresh}. */
@NullMarked
package io.balsa.examples.bench.kubernetes;

import org.jspecify.annotations.NullMarked;

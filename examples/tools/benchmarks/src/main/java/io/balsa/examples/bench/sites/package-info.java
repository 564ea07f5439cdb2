/** The benchmark of clusters across zones and regions. */
@NullMarked
package io.balsa.examples.bench.sites;

import org.jspecify.annotations.NullMarked;

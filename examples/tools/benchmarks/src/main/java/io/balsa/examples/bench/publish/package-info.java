/** The figures in the documents: one run against etcd, and the tables and charts that follow from its JSON. */
@NullMarked
package io.balsa.examples.bench.publish;

import org.jspecify.annotations.NullMarked;

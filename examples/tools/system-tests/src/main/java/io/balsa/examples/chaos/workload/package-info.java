/** The workloads. Each client has its own thread. */
@NullMarked
package io.balsa.examples.chaos.workload;

import org.jspecify.annotations.NullMarked;

/** {@code examples/tools/run check-alerts}: a real Prometheus evaluates the alerts and the dashboard against a cluster with faults. */
@NullMarked
package io.balsa.examples.alerts;

import org.jspecify.annotations.NullMarked;

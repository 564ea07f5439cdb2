/** The Maintenance and Admin services, backups and their restoration, and the detection of corrupted states. */
@NullMarked
package io.balsa.kv.simulator.maintenance;

import org.jspecify.annotations.NullMarked;

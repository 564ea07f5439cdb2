/** A member as a pod of a Kubernetes StatefulSet: its first start, and the size of its cluster. */
@NullMarked
package io.balsa.kv.server.pod;

import org.jspecify.annotations.NullMarked;

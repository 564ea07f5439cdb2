/**
 * {@code examples/bin/kubernetes}, which runs a Kubernetes control plane on a cluster of this machine. All connections
 * use mutual TLS, and all programs listen on the loopback interface only.
 */
@NullMarked
package io.balsa.examples.kubernetes;

import org.jspecify.annotations.NullMarked;

/** Records where the members of a cluster spend their CPU time, for the option {@code --profile}. */
@NullMarked
package io.balsa.examples.bench.profile;

import org.jspecify.annotations.NullMarked;

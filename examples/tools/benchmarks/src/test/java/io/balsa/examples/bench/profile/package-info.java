@NullMarked
package io.balsa.examples.bench.profile;

import org.jspecify.annotations.NullMarked;

/** The soak test: the churn of a long life in a short time, during which a member's use of resources must stay level. */
@NullMarked
package io.balsa.examples.soak;

import org.jspecify.annotations.NullMarked;

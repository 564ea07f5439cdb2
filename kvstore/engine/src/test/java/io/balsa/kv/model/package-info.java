/** Tests of the value types of the store. */
@NullMarked
package io.balsa.kv.model;

import org.jspecify.annotations.NullMarked;

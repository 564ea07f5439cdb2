/** The tables of the ordered store: key layouts, row encodings, and an overlay with the current batch's writes. */
@NullMarked
package io.balsa.kv.state.rows;

import org.jspecify.annotations.NullMarked;

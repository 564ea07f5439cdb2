/** Range requests: evaluation, sorting, limits, encoding of the response, and a cache of encoded segments. */
@NullMarked
package io.balsa.kv.state.range;

import org.jspecify.annotations.NullMarked;

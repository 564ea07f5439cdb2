/** Tests of proposals, read barriers and their retries. */
@NullMarked
package io.balsa.kv.request;

import org.jspecify.annotations.NullMarked;

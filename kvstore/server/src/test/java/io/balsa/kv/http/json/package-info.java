/** Tests of the JSON form of requests. */
@NullMarked
package io.balsa.kv.http.json;

import org.jspecify.annotations.NullMarked;

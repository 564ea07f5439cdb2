/** The JSON form of requests and responses, as etcd's gateway reads and writes it. */
@NullMarked
package io.balsa.kv.http.json;

import org.jspecify.annotations.NullMarked;

/** Multi-version concurrency control: reads the current and past versions of keys, and writes new ones. */
@NullMarked
package io.balsa.kv.state.mvcc;

import org.jspecify.annotations.NullMarked;

/**
 * The file format of bbolt, the embedded database in which etcd stores its data: writing and reading.
 *
 * <p>Contains nothing about etcd's buckets. Depends on no other package of the store.
 */
@NullMarked
package io.balsa.kv.etcd.bbolt;

import org.jspecify.annotations.NullMarked;

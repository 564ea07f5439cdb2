/**
 * etcd's write-ahead log (WAL): {@link io.balsa.kv.etcd.wal.EtcdWal} reads it, and
 * {@link io.balsa.kv.etcd.wal.EntryTranslator} turns its entries into Balsa's.
 */
@NullMarked
package io.balsa.kv.etcd.wal;

import org.jspecify.annotations.NullMarked;

/**
 * etcd's database: the buckets that etcd keeps in its bbolt file, and the import and export of such a file.
 *
 * <p>Depends on {@code etcd.bbolt} for the file format and on {@code state} for the import.
 */
@NullMarked
package io.balsa.kv.etcd;

import org.jspecify.annotations.NullMarked;

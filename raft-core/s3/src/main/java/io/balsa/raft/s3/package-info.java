/** Archives in S3 and compatible servers. Start with {@link io.balsa.raft.s3.S3ObjectStore#at}. */
@NullMarked
package io.balsa.raft.s3;

import org.jspecify.annotations.NullMarked;

/** Archives in S3 and compatible servers. No other package uses the AWS SDK. */
@NullMarked
package io.balsa.kv.daemon.s3;

import org.jspecify.annotations.NullMarked;

package io.balsa.raft.s3;

import io.balsa.raft.model.InvalidConfigException;
import java.net.URI;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * The parts of {@code s3://BUCKET/PREFIX?endpoint=URL&region=NAME}.
 *
 * @param prefix empty, or ends with a slash
 */
record S3Location(String bucket, String prefix, Optional<URI> endpoint, Optional<String> region) {

  /** @throws InvalidConfigException if the URL has other parts */
  static S3Location parse(URI url) {
    String bucket = Objects.toString(url.getAuthority(), "");
    String[] query = url.getQuery() == null ? new String[0] : url.getQuery().split("&", -1);
    if (!"s3".equals(url.getScheme())
        || !bucket.matches("[\\w.-]+")
        || url.getFragment() != null
        || !Arrays.stream(query)
            .allMatch(part -> part.matches("endpoint=https?://[^@]+|region=[\\w-]+"))) {
      throw new InvalidConfigException(
          "an S3 URL must be s3://BUCKET/PREFIX, optionally with ?endpoint=https://HOST&region=NAME."
              + " Credentials belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    String prefix = (url.getPath() + "/").replaceAll("/+", "/").substring(1);
    return new S3Location(
        bucket, prefix, value(query, "endpoint=").map(URI::create), value(query, "region="));
  }

  private static Optional<String> value(String[] query, String start) {
    return Arrays.stream(query)
        .filter(part -> part.startsWith(start))
        .map(part -> part.substring(start.length()))
        .findFirst();
  }
}

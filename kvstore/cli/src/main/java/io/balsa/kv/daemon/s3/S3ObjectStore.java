package io.balsa.kv.daemon.s3;

import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.Md5Utils;

/** The objects below a prefix in an S3 bucket. Needs no closing, because idle connections time out. Thread-safe. */
public final class S3ObjectStore implements ObjectStore {
  private final S3Location location;
  private final String bucket;

  /** Created by the first call, so that a member's start neither waits for it nor fails with it. Guarded by this. */
  private @Nullable S3Client client;

  public S3ObjectStore(S3Location location) {
    this.location = location;
    this.bucket = location.bucket();
  }

  @Override
  public void put(String name, Bytes content) throws IOException {
    RequestBody body =
        RequestBody.fromContentProvider(
            () -> content.readWith(ByteArrayInputStream::new),
            content.size(),
            "application/octet-stream");
    // Buckets with Object Lock require this header. It also keeps a damaged upload from being
    // stored.
    InputStream bytes = content.readWith(ByteArrayInputStream::new);
    String md5 = Md5Utils.md5AsBase64(bytes);
    var unused =
        call(
            "write",
            name,
            s3 -> s3.putObject(put -> put.bucket(bucket).key(key(name)).contentMD5(md5), body));
  }

  @Override
  public Optional<Bytes> get(String name) throws IOException {
    return call("read", name, s3 -> download(s3, key(name)));
  }

  private Optional<Bytes> download(S3Client s3, String key) {
    try {
      return Optional.of(s3.getObject(get -> get.bucket(bucket).key(key), S3ObjectStore::readBody));
    } catch (NoSuchKeyException e) {
      return Optional.empty();
    }
  }

  private static Bytes readBody(GetObjectResponse response, AbortableInputStream body)
      throws IOException {
    Long size = response.contentLength();
    if (size == null || size > BYTES_MAX) {
      body.abort();
      throw NonRetryableException.create("an object of an archive can't have the size " + size);
    }
    byte[] content = new byte[size.intValue()];
    new DataInputStream(body).readFully(content);
    return Bytes.wrap(content);
  }

  /** Omits the markers of folders. */
  @Override
  public Page list(String prefix, String after, String token) throws IOException {
    ListObjectsV2Request request =
        ListObjectsV2Request.builder()
            .bucket(bucket)
            .prefix(key(prefix))
            .startAfter(after.isEmpty() || !token.isEmpty() ? null : key(after))
            .continuationToken(token.isEmpty() ? null : token)
            .build();
    ListObjectsV2Response page = call("list", prefix, s3 -> s3.listObjectsV2(request));
    boolean hasMore = Boolean.TRUE.equals(page.isTruncated());
    String next = hasMore ? Objects.toString(page.nextContinuationToken(), "") : "";
    if (hasMore && next.isEmpty()) {
      throw new IOException(
          "can't list %s%s: a truncated page has no continuation token".formatted(this, prefix));
    }
    return new Page(
        page.contents().stream()
            .map(S3Object::key)
            .filter(key -> key.startsWith(location.prefix()) && !key.endsWith("/"))
            .map(key -> key.substring(location.prefix().length()))
            .toList(),
        next);
  }

  @Override
  public void delete(String name) throws IOException {
    var unused =
        call("delete", name, s3 -> s3.deleteObject(delete -> delete.bucket(bucket).key(key(name))));
  }

  private String key(String name) {
    return location.prefix() + name;
  }

  private <T> T call(String action, String name, Function<S3Client, T> request) throws IOException {
    try {
      return request.apply(client());
    } catch (RuntimeException e) { // Besides its own, the SDK throws several of the JDK's.
      throw new IOException("can't %s %s%s: %s".formatted(action, this, name, e.getMessage()), e);
    }
  }

  private synchronized S3Client client() {
    if (client == null) {
      client = S3Clients.create(location);
    }
    return client;
  }

  @Override
  public String toString() {
    return "s3://" + bucket + "/" + location.prefix();
  }
}

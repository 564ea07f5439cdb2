package io.balsa.raft.s3;

import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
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
  private final LazyClient client;
  private final String bucket;

  /** The start of all keys: empty, or with a final slash. */
  private final String root;

  private S3ObjectStore(LazyClient client, String bucket, String root) {
    this.client = client;
    this.bucket = bucket;
    this.root = root;
  }

  /**
   * Returns the store at {@code s3://BUCKET/PREFIX}, without connecting yet. The parameter {@code region=NAME} selects a region, and
   * {@code endpoint=https://HOST:PORT} a compatible server. Credentials come from AWS's default chain, proxies from
   * {@code HTTPS_PROXY}, {@code HTTP_PROXY} and {@code NO_PROXY}, and a private CA from {@code AWS_CA_BUNDLE}.
   *
   * @throws io.balsa.raft.model.InvalidConfigException if the URL has another form
   */
  public static S3ObjectStore at(URI url) {
    S3Location location = S3Location.parse(url);
    return new S3ObjectStore(new LazyClient(location), location.bucket(), location.prefix());
  }

  /** Returns the objects below {@code name/}, for example for one group. All folders share one client. */
  public S3ObjectStore folder(String name) {
    return new S3ObjectStore(client, bucket, root + name + "/");
  }

  @Override
  public void put(String name, Bytes content) throws IOException {
    RequestBody body =
        RequestBody.fromContentProvider(
            () -> content.readWith(ByteArrayInputStream::new),
            content.size(),
            "application/octet-stream");
    // Sends Content-MD5, which buckets with Object Lock require. It also keeps a damaged upload
    // from being stored.
    InputStream bytes = content.readWith(ByteArrayInputStream::new);
    String md5 = Md5Utils.md5AsBase64(bytes);
    var _ =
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

  /** Lists one page of object names. Omits keys that end with a slash, which only represent folders. */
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
            .filter(key -> key.startsWith(root) && !key.endsWith("/"))
            .map(key -> key.substring(root.length()))
            .toList(),
        next);
  }

  @Override
  public void delete(String name) throws IOException {
    var _ =
        call("delete", name, s3 -> s3.deleteObject(delete -> delete.bucket(bucket).key(key(name))));
  }

  private String key(String name) {
    return root + name;
  }

  private <T> T call(String action, String name, Function<S3Client, T> request) throws IOException {
    try {
      return request.apply(client.get());
    } catch (RuntimeException e) { // Besides its own, the SDK throws several of the JDK's.
      throw new IOException("can't %s %s%s: %s".formatted(action, this, name, e.getMessage()), e);
    }
  }

  @Override
  public String toString() {
    return "s3://" + bucket + "/" + root;
  }
}

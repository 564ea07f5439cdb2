package io.balsa.kv.model;

/** Thrown if a response would exceed the size limit. The request had no effect. */
public final class ResponseTooLargeException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public ResponseTooLargeException(long bytesMax) {
    super(
        "the response is larger than "
            + bytesMax
            + " bytes; set a limit in the request, use RangeStream (etcdctl get --stream), or increase BALSA_HEAP");
  }
}

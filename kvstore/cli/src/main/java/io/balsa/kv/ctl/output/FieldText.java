package io.balsa.kv.ctl.output;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.ResponseHeader;
import java.util.Locale;

/** The text of a response in the format "fields": one line with a name and a value for each field. Not thread-safe. */
public final class FieldText {
  private final StringBuilder text = new StringBuilder();
  private final boolean isHex;

  FieldText(boolean isHex) {
    this.isHex = isHex;
  }

  /** Appends a number, a boolean or an unquoted word. */
  public void value(String name, Object value) {
    text.append('"').append(name).append("\" : ").append(value).append('\n');
  }

  public void text(String name, String value) {
    value(name, QuotedText.quote(value));
  }

  public void text(String name, ByteString value) {
    value(name, QuotedText.quote(value));
  }

  /** Appends the id of a member or a cluster. */
  public void memberId(String name, long id) {
    value(name, isHex ? Long.toHexString(id) : Long.toUnsignedString(id));
  }

  public void lease(String name, long id) {
    value(name, isHex ? String.format(Locale.ROOT, "%016x", id) : id);
  }

  public void header(ResponseHeader header) {
    memberId("ClusterID", header.getClusterId());
    memberId("MemberID", header.getMemberId());
    if (header.getRevision() > 0) {
      value("Revision", header.getRevision());
    }
    value("RaftTerm", Long.toUnsignedString(header.getRaftTerm()));
  }

  /** @param prefix the start of the fields' names, for example "Prev" */
  public void keyValue(String prefix, KeyValue kv) {
    text(prefix + "Key", kv.getKey());
    value(prefix + "CreateRevision", kv.getCreateRevision());
    value(prefix + "ModRevision", kv.getModRevision());
    value(prefix + "Version", kv.getVersion());
    text(prefix + "Value", kv.getValue());
    lease(prefix + "Lease", kv.getLease());
  }

  public void emptyLine() {
    text.append('\n');
  }

  @Override
  public String toString() {
    return text.toString();
  }
}

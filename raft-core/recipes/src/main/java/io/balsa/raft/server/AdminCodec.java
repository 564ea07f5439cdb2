package io.balsa.raft.server;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.Role;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;

/** The wire format of administration. */
final class AdminCodec {
  private AdminCodec() {}

  static Bytes encode(AdminRequest request) {
    return new Writer()
        .text(request.kind().name())
        .text(request.host())
        .number(request.group().value())
        .id(request.membershipMax())
        .bytes(request.body())
        .finish();
  }

  static AdminRequest request(Bytes encoded) {
    ByteBuffer in = encoded.asByteBuffer();
    return new AdminRequest(
        AdminRequest.Kind.valueOf(text(in)), text(in), group(in), id(in), bytes(in));
  }

  static Bytes encodeStatus(
      NodeId host,
      boolean isServer,
      List<GroupId> deleted,
      List<GroupId> unopened,
      List<Bytes> replicas) {
    Writer out = new Writer().text(host.value()).flag(isServer).groups(deleted).groups(unopened);
    replicas.forEach(out::bytes);
    return out.finish();
  }

  static HostStatus status(String endpoint, Bytes encoded) {
    ByteBuffer in = encoded.asByteBuffer();
    var host =
        new HostStatus(
            NodeId.of(text(in)), endpoint, in.get() != 0, new TreeMap<>(), new TreeSet<>());
    repeat(in, () -> host.deleted().add(group(in)));
    repeat(
        in,
        () ->
            host.replicas()
                .computeIfAbsent(group(in), id -> ReplicaStatus.unopened(host.id(), id)));
    while (in.hasRemaining()) {
      ReplicaStatus replica = replica(host.id(), bytes(in).asByteBuffer());
      host.replicas().put(replica.group(), replica);
    }
    return host;
  }

  static Bytes encodeReplica(NodeStatus status, boolean isReady, boolean isStopped) {
    return new Writer()
        .number(status.group().value())
        .text(status.role().name())
        .text(status.participation().name())
        .flag(isReady)
        .flag(isStopped)
        .id(new EntryId(status.lastTerm(), status.lastIndex()))
        .number(status.appliedIndex())
        .id(status.membershipId())
        .bytes(status.membership().encode())
        .finish();
  }

  private static ReplicaStatus replica(NodeId host, ByteBuffer in) {
    return new ReplicaStatus(
        host,
        group(in),
        Role.valueOf(text(in)),
        Participation.valueOf(text(in)),
        in.get() != 0,
        in.get() != 0,
        id(in),
        in.getLong(),
        id(in),
        Membership.decode(bytes(in)));
  }

  private static void repeat(ByteBuffer in, Runnable readItem) {
    LongStream.range(0, in.getLong()).forEach(item -> readItem.run());
  }

  private static GroupId group(ByteBuffer in) {
    return GroupId.of(in.getLong());
  }

  private static EntryId id(ByteBuffer in) {
    return new EntryId(in.getLong(), in.getLong());
  }

  private static String text(ByteBuffer in) {
    return bytes(in).toUtf8();
  }

  private static Bytes bytes(ByteBuffer in) {
    int size = Math.toIntExact(in.getLong());
    ByteBuffer content = in.slice(in.position(), size); // checks the size
    in.position(in.position() + size);
    return Bytes.copyOf(content);
  }

  private static final class Writer {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    Writer flag(boolean value) {
      out.write(value ? 1 : 0);
      return this;
    }

    Writer number(long value) {
      out.writeBytes(Bytes.ofLong(value).toByteArray());
      return this;
    }

    Writer bytes(Bytes value) {
      number(value.size()).out.writeBytes(value.toByteArray());
      return this;
    }

    Writer text(String value) {
      return bytes(Bytes.utf8(value));
    }

    Writer id(EntryId value) {
      return number(value.term()).number(value.index());
    }

    Writer groups(List<GroupId> groups) {
      number(groups.size());
      groups.forEach(group -> number(group.value()));
      return this;
    }

    Bytes finish() {
      return Bytes.wrap(out.toByteArray());
    }
  }
}

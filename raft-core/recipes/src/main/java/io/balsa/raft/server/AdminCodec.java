package io.balsa.raft.server;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.Role;
import io.balsa.raft.spi.Snapshot;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** The wire format of administration. */
final class AdminCodec {
  private AdminCodec() {}

  static Bytes encode(AdminRequest request) {
    return new Writer()
        .text(request.kind().name())
        .text(request.host())
        .group(request.group())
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
    return new Writer()
        .text(host.value())
        .flag(isServer)
        .list(deleted, Writer::group)
        .list(unopened, Writer::group)
        .list(replicas, Writer::bytes)
        .finish();
  }

  static HostStatus status(String endpoint, Bytes encoded) {
    ByteBuffer in = encoded.asByteBuffer();
    var host =
        new HostStatus(
            NodeId.of(text(in)), endpoint, in.get() != 0, new TreeMap<>(), new TreeSet<>());
    host.deleted().addAll(list(in, () -> group(in)));
    var replicas = list(in, () -> ReplicaStatus.unopened(host.id(), group(in)));
    replicas.addAll(list(in, () -> replica(host.id(), bytes(in).asByteBuffer())));
    replicas.forEach(replica -> host.replicas().put(replica.group(), replica));
    return host;
  }

  static Bytes encodeReplica(NodeStatus status, boolean isReady, boolean isStopped) {
    return new Writer()
        .group(status.group())
        .text(status.role().name())
        .text(status.participation().name())
        .flag(isReady)
        .flag(isStopped)
        .id(new EntryId(status.lastTerm(), status.lastIndex()))
        .number(status.appliedIndex())
        .id(status.membershipId())
        .bytes(status.membership().encode())
        .list(status.snapshotTransfers(), Writer::transfer)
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
        Membership.decode(bytes(in)),
        list(in, () -> transfer(in)));
  }

  private static Snapshot.Transfer transfer(ByteBuffer in) {
    return new Snapshot.Transfer(
        NodeId.of(text(in)), NodeId.of(text(in)), in.getLong(), in.getLong(), in.getLong());
  }

  private static <T> List<T> list(ByteBuffer in, Supplier<T> item) {
    List<T> items = new ArrayList<>();
    while (in.get() != 0) {
      items.add(item.get());
    }
    return items;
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

    Writer group(GroupId group) {
      return number(group.value());
    }

    void transfer(Snapshot.Transfer value) {
      text(value.from().value()).text(value.to().value());
      number(value.totalBytes()).number(value.writtenBytes()).number(value.reusedBytes());
    }

    <T> Writer list(List<T> items, BiConsumer<Writer, T> write) {
      items.forEach(item -> write.accept(flag(true), item));
      return flag(false);
    }

    Bytes finish() {
      return Bytes.wrap(out.toByteArray());
    }
  }
}

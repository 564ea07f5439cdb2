package io.balsa.raft.driver;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message.HostHeartbeat;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.protocol.Input;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The kinds of {@link InboxItem}. */
final class InboxItems {
  /** The estimated memory of an item without its payload. */
  private static final long ITEM_BYTES = 128;

  private InboxItems() {}

  record Proposal<R>(GroupEventHandler<R> group, Bytes command, ProposalListener<R> listener)
      implements InboxItem {
    @Override
    public long bytes() {
      return command.size() + ITEM_BYTES;
    }

    @Override
    public void onLoop(HostEventHandler loop) {
      if (loop.owns(group)) {
        loop.touch(group);
      }
      group.propose(command, listener, loop.now());
    }

    @Override
    public void onDiscard(NodeStoppedException reason) {
      listener.onStopped(reason);
    }
  }

  record Change(
      GroupEventHandler<?> group, MembershipChange change, ProposalListener<Membership> listener)
      implements InboxItem {
    @Override
    public long bytes() {
      return ITEM_BYTES;
    }

    @Override
    public void onLoop(HostEventHandler loop) {
      if (loop.owns(group)) {
        loop.touch(group);
      }
      group.changeMembership(change, listener, loop.now());
    }

    @Override
    public void onDiscard(NodeStoppedException reason) {
      listener.onStopped(reason);
    }
  }

  record Read(GroupEventHandler<?> group, PendingRead<?> read, boolean byLease)
      implements InboxItem {
    @Override
    public long bytes() {
      return ITEM_BYTES;
    }

    @Override
    public void onLoop(HostEventHandler loop) {
      if (loop.owns(group)) {
        loop.touch(group);
        group.read(read, byLease);
      }
    }

    @Override
    public void onDiscard(NodeStoppedException reason) {
      read.fail(reason);
    }
  }

  record Transfer(GroupEventHandler<?> group, NodeId target, CompletableFuture<Void> future)
      implements InboxItem {
    @Override
    public void onLoop(HostEventHandler loop) {
      if (loop.owns(group)) {
        loop.touch(group);
      }
      group.transferLeadership(target, future, loop.now());
    }

    @Override
    public void onDiscard(NodeStoppedException reason) {
      future.completeExceptionally(reason);
    }
  }

  /** A leadership transfer to the most suitable voter. The future completes at once if the group has already stopped. */
  record TransferToAny(GroupEventHandler<?> group, CompletableFuture<Void> future)
      implements InboxItem {
    @Override
    public void onLoop(HostEventHandler loop) {
      if (loop.owns(group)) {
        loop.touch(group);
        group.transferLeadership(future, loop.now());
      } else {
        future.complete(null);
      }
    }

    @Override
    public void onDiscard(NodeStoppedException reason) {
      future.complete(null);
    }
  }

  /** The completion of an internal operation, which is passed to the core of its group. */
  record Completion(GroupId id, Input input) implements InboxItem {
    @Override
    public void onLoop(HostEventHandler loop) {
      GroupEventHandler<?> group = loop.group(id);
      if (group != null) {
        loop.touch(group);
        group.step(input, loop.now());
      }
    }
  }

  record Messages(NodeId from, List<GroupMessage> messages, long bytes) implements InboxItem {
    static Messages of(NodeId from, List<GroupMessage> messages) {
      long bytes = 0;
      for (GroupMessage message : messages) {
        bytes += message.message().sizeBytes();
      }
      return new Messages(from, messages, bytes);
    }

    @Override
    public void onLoop(HostEventHandler loop) {
      for (GroupMessage message : messages) {
        if (message.message() instanceof HostHeartbeat heartbeat) {
          loop.onHostHeartbeat(from, heartbeat);
          continue;
        }
        GroupEventHandler<?> group = loop.group(message.group());
        if (group != null) {
          loop.touch(group);
          group.receive(from, message.sender().directory(), message.message(), loop.now());
        }
      }
    }
  }

  record PeerUnreachable(NodeId peer) implements InboxItem {
    @Override
    public void onLoop(HostEventHandler loop) {
      for (GroupEventHandler<?> group : loop.groups()) {
        loop.touch(group);
        group.step(new Input.PeerUnreachable(peer), loop.now());
      }
    }
  }

  record Task(Consumer<HostEventHandler> body, CompletableFuture<Void> done) implements InboxItem {
    @Override
    public void onLoop(HostEventHandler loop) {
      body.accept(loop);
      done.complete(null);
    }

    @Override
    public void onDiscard(NodeStoppedException reason) {
      done.completeExceptionally(reason);
    }
  }
}

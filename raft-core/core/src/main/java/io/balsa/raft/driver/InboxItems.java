package io.balsa.raft.driver;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.protocol.Input;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The kinds of {@link InboxItem}. */
final class InboxItems {

  private InboxItems() {}

  /**
   * A request of the application to one group. The action also runs if the group has left the event loop.
   *
   * @param discard reports that the host has stopped
   */
  record Request(
      GroupEventHandler<?> group,
      long bytes,
      Consumer<HostEventHandler> action,
      Consumer<NodeStoppedException> discard)
      implements InboxItem {
    @Override
    public void onLoop(HostEventHandler loop) {
      if (loop.owns(group)) {
        loop.touch(group);
      }
      action.accept(loop);
    }

    @Override
    public void onDiscard(NodeStoppedException reason) {
      discard.accept(reason);
    }
  }

  /** The completion of an internal operation, which is passed to the core of its group. */
  record Completion(GroupId id, Input input) implements InboxItem {
    @Override
    public void onLoop(HostEventHandler loop) {
      GroupEventHandler<?> group = loop.group(id);
      if (group != null) {
        loop.touch(group);
        group.onCompleted(input, loop.now());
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
        if (message.group().equals(GroupId.HOST)) {
          loop.onHostMessage(from, message.message());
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

package io.balsa.kv.ctl.migrate;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.FollowedRevision;
import java.util.ArrayList;
import java.util.List;

/** Groups the events of watch responses by revision. A large response arrives in fragments, which can split a revision. */
final class RevisionAssembler {
  private FollowedRevision.Builder open = FollowedRevision.newBuilder();

  /** Returns the revisions that are complete after this response, in ascending order. */
  List<FollowedRevision> add(WatchResponse response) {
    List<FollowedRevision> complete = new ArrayList<>();
    for (Event event : response.getEventsList()) {
      if (event.getKv().getModRevision() != open.getRevision()) {
        closeRevision(complete);
        open.setRevision(event.getKv().getModRevision());
      }
      open.addEvents(event);
    }
    if (!response.getFragment()) {
      closeRevision(complete);
    }
    return complete;
  }

  private void closeRevision(List<FollowedRevision> complete) {
    if (open.getEventsCount() > 0) {
      complete.add(open.build());
    }
    open = FollowedRevision.newBuilder();
  }
}

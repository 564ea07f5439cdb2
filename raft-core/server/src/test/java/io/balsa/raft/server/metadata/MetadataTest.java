package io.balsa.raft.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MetadataTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void snapshotKeepsTheVersionOfTheFactory(int version) {
    Metadata metadata =
        Metadata.EMPTY.with(MetadataChange.newBuilder().setFactoryVersion(version).build(), 1);

    assertThat(Metadata.of(metadata.toSnapshot()).factoryVersion()).hasValue(version);
  }

  @Test
  void deletedGroupNeedsAHostThatFormsAMajorityWithAReplacedDirectory() {
    GroupRecord.Builder group =
        GroupRecord.newBuilder()
            .setState(State.DELETED)
            .addAllPlaces(List.of("a", "b", "c"))
            .addHolders("c");

    assertThat(with(group).groupsThatNeed("c")).isEmpty();
    assertThat(with(group.addUnconfirmed("b")).groupsThatNeed("c")).hasSize(1);
  }

  /**
   * If a truncated change removed a host, that host could be added again with an empty directory, and confirm the remaining
   * deletions.
   */
  @Test
  void truncatedChangeRemovesNoHost() {
    GroupRecord group = GroupRecord.newBuilder().setName("a".repeat(60)).build();
    MetadataChange.Builder change =
        MetadataChange.newBuilder().addRemovedHosts("c").addGroups(group).addGroups(group);

    Metadata.truncate(change, 100);

    assertThat(change.build()).isEqualTo(MetadataChange.newBuilder().addGroups(group).build());
  }

  private static Metadata with(GroupRecord.Builder group) {
    return Metadata.of(MetadataChange.newBuilder().addGroups(group).build());
  }

  @Test
  void snapshotWithoutAFactoryHasNoVersion() {
    assertThat(Metadata.of(Metadata.EMPTY.toSnapshot()).factoryVersion()).isEmpty();
  }
}

package io.balsa.kv.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.PeerObservation.Failure;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RedactionTest {
  private static final String SECRET = "secret";

  private static ClusterStatusResponse views() {
    Scene scene =
        new Scene()
            .heavyClient(50, 500)
            .headroom(1, 1)
            .certificate(1, -2, -1)
            .gone(3, Failure.TLS)
            .linksTo(3, link -> link.setError(SECRET));
    scene.member(3).setError(SECRET);
    scene.details(1).getBackupBuilder().setUrl(SECRET).setError(SECRET);
    scene.observed(1).putSettings("--flag", SECRET).getVolumesBuilder(0).setPath(SECRET);
    scene.observed(1).getCertificatesBuilder(0).setSubject(SECRET).setError(SECRET);
    LoadReport.Builder load = scene.status.getLoadBuilder();
    load.addPrefixesBuilder().setName(SECRET);
    load.addQuotasBuilder().setPrefix(SECRET).setUsedBytes(1);
    load.addRejectionsBuilder().setClient(SECRET).setPerSecond(9);
    scene.details(1).setLoad(load);
    return scene.status.build();
  }

  @Test
  void allCallersGetSameCausesButOnlyRootGetsSecrets() {
    List<Finding> full = Redaction.forRoot(views()).getHealth().getFindingsList();
    assertThat(full).hasSize(9).allMatch(finding -> finding.getDetail().contains(SECRET));
    for (var shown : List.of(Redaction.forUser(views()), Redaction.forPublic(views()))) {
      assertThat(shown.build().toString()).doesNotContain(SECRET);
      assertThat(shown.getHealth().getRestriction()).isNotEmpty();
      assertThat(shown.getHealth().getFindingsList())
          .map(Finding::getSummary)
          .isEqualTo(full.stream().map(Finding::getSummary).toList());
    }
  }

  @Test
  void userLearnsThatAConnectionWasLostButNotWhy() {
    Scene scene = new Scene().gone(3, Failure.NONE).linksTo(3, link -> link.setError(SECRET));

    ClusterStatusResponse shown = Redaction.forUser(scene.status.build()).build();

    assertThat(shown.getHealth().getFindings(0).getCause()).isEqualTo("member-hung");
    assertThat(shown.toString()).doesNotContain(SECRET);
  }
}

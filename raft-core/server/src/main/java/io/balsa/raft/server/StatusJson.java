package io.balsa.raft.server;

import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.problem.Problem;
import java.io.StringWriter;
import java.time.Instant;
import java.util.List;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/** Formats a {@link ClusterStatus} as one line of JSON. The field names are those of the accessors. */
final class StatusJson {
  /** Writes only ASCII, so that the output doesn't depend on the terminal's encoding. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  private final JsonGenerator json;

  private StatusJson(JsonGenerator json) {
    this.json = json;
  }

  static String of(ClusterStatus status) {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), text)) {
      new StatusJson(json).writeCluster(status);
    }
    return text.toString();
  }

  private void writeCluster(ClusterStatus status) {
    json.writeStartObject();
    json.writeStringProperty("cluster", HostIdentity.format(status.cluster()));
    json.writeNumberProperty("replicas", status.replicas());
    json.writeBooleanProperty("isReady", status.isReady());
    writeStrings("pending", status.pending());
    writeDiagnosis(status.diagnosis());
    json.writeArrayPropertyStart("hosts");
    for (ClusterStatus.Host host : status.hosts()) {
      writeHost(host);
    }
    json.writeEndArray();
    json.writeArrayPropertyStart("groups");
    for (ClusterStatus.Group group : status.groups()) {
      writeGroup(group);
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private void writeHost(ClusterStatus.Host host) {
    json.writeStartObject();
    json.writeStringProperty("name", host.name());
    json.writeStringProperty("endpoint", host.endpoint());
    json.writeStringProperty("zone", host.zone().orElse(null));
    json.writeBooleanProperty("answers", host.answers());
    json.writeBooleanProperty("isDown", host.isDown());
    json.writeBooleanProperty("isWitness", host.isWitness());
    json.writeBooleanProperty("isLeaving", host.isLeaving());
    json.writeBooleanProperty("isDrained", host.isDrained());
    json.writeArrayPropertyStart("formerData");
    host.formerData().forEach(this::writeFormerData);
    json.writeEndArray();
    json.writeEndObject();
  }

  private void writeFormerData(FormerData data) {
    json.writeStartObject();
    json.writeStringProperty("name", data.name());
    json.writeStringProperty("group", data.group().orElse(null));
    json.writeStringProperty("reason", data.reason().name());
    json.writeBooleanProperty("awaitsOperator", data.reason().awaitsOperator());
    json.writeStringProperty("time", data.time().toString());
    json.writeNumberProperty("sizeBytes", data.sizeBytes());
    json.writeEndObject();
  }

  private void writeGroup(ClusterStatus.Group group) {
    json.writeStartObject();
    json.writeStringProperty("name", group.name());
    writeStrings("places", group.places());
    writeStrings("ready", group.ready());
    json.writeStringProperty("leader", group.leader().orElse(null));
    json.writeStringProperty("deletedAt", group.deletedAt().map(Instant::toString).orElse(null));
    writeVersions(group.versions());
    json.writeStringProperty("pinnedLeader", group.pinnedLeader().orElse(null));
    json.writeStringProperty("health", group.health().name());
    writeStrings("problems", group.problems());
    writeDiagnosis(group.diagnosis());
    json.writeEndObject();
  }

  private void writeDiagnosis(List<Problem> problems) {
    json.writeArrayPropertyStart("diagnosis");
    for (Problem problem : problems) {
      json.writeStartObject();
      json.writeStringProperty("cause", problem.cause().name());
      writeStrings("hosts", problem.hosts());
      json.writeStringProperty("group", problem.group().orElse(null));
      writeStrings("endpoints", problem.endpoints());
      json.writeStringProperty("detail", problem.detail());
      json.writeStringProperty("sentence", problem.toString());
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private void writeVersions(Versions versions) {
    json.writeObjectPropertyStart("versions");
    json.writeNumberProperty("finalized", versions.finalized());
    json.writeObjectPropertyStart("members");
    for (var member : versions.members().entrySet()) {
      json.writeNumberProperty(member.getKey().value(), member.getValue());
    }
    json.writeEndObject();
    json.writeEndObject();
  }

  private void writeStrings(String field, List<String> values) {
    json.writeArrayPropertyStart(field);
    for (String value : values) {
      json.writeString(value);
    }
    json.writeEndArray();
  }
}

package io.balsa.raft.server;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Membership.Versions;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Instant;
import java.util.List;

/** Formats a {@link ClusterStatus} as one line of JSON. The field names are those of the accessors. */
final class StatusJson {
  /** Writes only ASCII, so that the output doesn't depend on the terminal's encoding. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  private final JsonGenerator json;

  private StatusJson(JsonGenerator json) {
    this.json = json;
  }

  static String of(ClusterStatus status) throws IOException {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = FACTORY.createGenerator(text)) {
      new StatusJson(json).writeCluster(status);
    }
    return text.toString();
  }

  private void writeCluster(ClusterStatus status) throws IOException {
    json.writeStartObject();
    json.writeStringField("cluster", HostIdentity.format(status.cluster()));
    json.writeNumberField("replicas", status.replicas());
    json.writeBooleanField("isReady", status.isReady());
    writeStrings("pending", status.pending());
    json.writeArrayFieldStart("hosts");
    for (ClusterStatus.Host host : status.hosts()) {
      writeHost(host);
    }
    json.writeEndArray();
    json.writeArrayFieldStart("groups");
    for (ClusterStatus.Group group : status.groups()) {
      writeGroup(group);
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private void writeHost(ClusterStatus.Host host) throws IOException {
    json.writeStartObject();
    json.writeStringField("name", host.name());
    json.writeStringField("endpoint", host.endpoint());
    json.writeStringField("zone", host.zone().orElse(null));
    json.writeBooleanField("answers", host.answers());
    json.writeBooleanField("isWitness", host.isWitness());
    json.writeBooleanField("isLeaving", host.isLeaving());
    json.writeBooleanField("isDrained", host.isDrained());
    json.writeEndObject();
  }

  private void writeGroup(ClusterStatus.Group group) throws IOException {
    json.writeStartObject();
    json.writeStringField("name", group.name());
    writeStrings("places", group.places());
    writeStrings("ready", group.ready());
    json.writeStringField("leader", group.leader().orElse(null));
    json.writeStringField("deletedAt", group.deletedAt().map(Instant::toString).orElse(null));
    writeVersions(group.versions());
    json.writeStringField("pinnedLeader", group.pinnedLeader().orElse(null));
    json.writeStringField("health", group.health().name());
    writeStrings("problems", group.problems());
    json.writeEndObject();
  }

  private void writeVersions(Versions versions) throws IOException {
    json.writeObjectFieldStart("versions");
    json.writeNumberField("finalized", versions.finalized());
    json.writeObjectFieldStart("members");
    for (var member : versions.members().entrySet()) {
      json.writeNumberField(member.getKey().value(), member.getValue());
    }
    json.writeEndObject();
    json.writeEndObject();
  }

  private void writeStrings(String field, List<String> values) throws IOException {
    json.writeArrayFieldStart(field);
    for (String value : values) {
      json.writeString(value);
    }
    json.writeEndArray();
  }
}

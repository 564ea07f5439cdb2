package io.balsa.raft.server.host;

import io.balsa.raft.RaftHost;
import io.balsa.raft.server.divergence.DivergenceChecks;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.MetadataMachine;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;

/** The parts of a server that its components share. */
record ServerContext(
    ServerSettings settings, RaftHost host, HostTransport transport, MetadataMachine metadata) {
  String name() {
    return settings.self().value();
  }

  AddressBook addresses() {
    return transport.addresses();
  }

  GroupLabels labels() {
    return transport.names();
  }

  DivergenceChecks checks() {
    return transport.checks();
  }

  Metadata metadataForClients() {
    return addresses().forClients(metadata.state());
  }

  RaftRuntime runtime() {
    return host.runtime();
  }

  Duration electionTimeouts(int count) {
    return Duration.ofNanos(count * settings.config().electionTimeoutNanos());
  }
}

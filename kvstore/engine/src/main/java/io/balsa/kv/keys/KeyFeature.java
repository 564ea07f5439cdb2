package io.balsa.kv.keys;

import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/** The feature that provides the KV service. */
public final class KeyFeature implements Feature {
  private final KvService service;

  public KeyFeature(MemberContext context, RequestValidator validator) {
    this.service = new KvService(context, validator);
  }

  @Override
  public List<ServerServiceDefinition> services() {
    return List.of(service.definition());
  }
}

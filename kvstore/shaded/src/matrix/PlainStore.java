import io.balsa.kv.client.StoreClient;
import io.balsa.kv.embedded.EmbeddedStore;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLConnection;
import java.util.List;

/** Uses each library of balsa-kv: between members, for gRPC over the network, for JSON and for metrics. */
public class PlainStore {
  public static void main(String[] args) throws Exception {
    try (EmbeddedStore store =
        EmbeddedStore.builder().members(2).flags("--metrics=extensive").start()) {
      URI endpoint = store.endpoints().get(0);
      try (StoreClient remote = StoreClient.builder(List.of(endpoint.toString())).build()) {
        remote.put("k", "v").join();
      }
      store.client().get("k").join().orElseThrow();
      URLConnection json = endpoint.resolve("/v3/kv/range").toURL().openConnection();
      json.setDoOutput(true);
      json.getOutputStream().write("{\"key\": \"aw==\"}".getBytes());
      json.getInputStream().transferTo(OutputStream.nullOutputStream());
      endpoint.resolve("/metrics").toURL().openStream().transferTo(OutputStream.nullOutputStream());
    }
  }
}

#!/usr/bin/env bash
# Prometheus' Java client 1.10.0, with only the text formats: content negotiation selects a writer that can't write.
#
# Expected: prometheus-metrics-exposition-textformats exists for programs that don't want protobuf, so its findWriter()
# should answer with a text format. But if the Accept header also lists protobuf, as that of a Prometheus server that
# scrapes native histograms does, findWriter() returns the protobuf writer, and its write() throws. The endpoint works
# with curl and with most servers, so tests rarely notice. Check isAvailable() and fall back to text.
set -euo pipefail
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

cat >pom.xml <<'EOF'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency>
      <groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId>
      <version>1.10.0</version>
    </dependency>
  </dependencies>
</project>
EOF
cat >Negotiation.java <<'EOF'
import io.prometheus.metrics.expositionformats.*;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.OutputStream;

class Negotiation {
  public static void main(String[] args) throws Exception {
    String text = "text/plain;version=0.0.4;q=0.3";
    String protobuf = "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited;q=0.6";
    for (String accept : new String[] {text, protobuf + "," + text}) {
      ExpositionFormatWriter writer = ExpositionFormats.init().findWriter(accept);
      String result = "written";
      try {
        writer.write(OutputStream.nullOutputStream(), MetricSnapshots.of());
      } catch (RuntimeException e) {
        result = e.getClass().getSimpleName();
      }
      System.out.println(writer.getClass().getSimpleName() + ", available " + writer.isAvailable() + ": " + result);
    }
  }
}
EOF
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib
java -cp 'lib/*' Negotiation.java | tee seen
if diff - seen <<'EOF'; then
PrometheusTextFormatWriter, available true: written
PrometheusProtobufWriter, available false: UnsupportedOperationException
EOF
  echo "as described: findWriter() returns a writer that isn't available"
else
  echo "changed: see the difference above"
  exit 1
fi

package io.balsa.examples.bench.publish;

import io.balsa.examples.bench.fresh.FreshCommand;
import io.balsa.examples.bench.publish.Chart.Bar;
import io.balsa.examples.bench.publish.Pair.Figure;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.List;
import java.util.Locale;

/** The README's chart. For the load, the memory and the library, it shows a case that suits Balsa and one that doesn't. */
record Overview(List<Pair> store, List<Row> libraries) {
  String chart() {
    return Chart.of(
        "Medians on two cores",
        List.of(
            ofStore("Writes per second under full load", "put, 256 in flight", Figure.RATE, ""),
            ofStore(
                "Kubernetes' calls per second, right after the start",
                FreshCommand.MEAN,
                Figure.RATE,
                ""),
            ofStore(
                "Time without writes when the leader's process dies",
                "(SIGKILL)",
                Figure.OUTAGE,
                " ms"),
            ofStore(
                "Memory of one member with 1 GB of data", "1,000 B: memory", Figure.AMOUNT, " MiB"),
            ofStore(
                "Memory of three members with little data",
                "range, 256 in flight",
                Figure.MEMORY,
                " MiB"),
            ofLibrary(
                "Library: commands per second under full load", "256 in flight from 16 clients"),
            ofLibrary("Library: commands per second, one at a time", "1 in flight from 1 client")));
  }

  /** @param name a part of the case's {@link Pair#label} */
  private Bar ofStore(String label, String name, Figure figure, String unit) {
    Pair pair =
        store.stream()
            .filter(each -> each.label().contains(name))
            .findFirst()
            .orElseThrow(() -> missing(name));
    String detail =
        "Balsa %s, etcd %s"
            .formatted(
                Pair.count(pair.balsa(), figure.field) + unit,
                Pair.count(pair.etcd(), figure.field) + unit);
    return bar(pair.withErrors(label), detail, pair.ratio(figure), pair.isLoss(figure));
  }

  private Bar ofLibrary(String label, String name) {
    Row balsa = libraryRow("Balsa", name);
    Row peer = libraryRow("ZooKeeper .*", name);
    String rate = Figure.RATE.field;
    String detail =
        "Balsa %s, ZooKeeper %s".formatted(Pair.count(balsa, rate), Pair.count(peer, rate));
    double ratio = balsa.ratio(peer, rate);
    return bar(label, detail, ratio, ratio < 1);
  }

  private Row libraryRow(String systemPattern, String name) {
    return libraries.stream()
        .filter(row -> row.text("system").matches(systemPattern) && row.text("case").equals(name))
        .findFirst()
        .orElseThrow(() -> missing(name));
  }

  /** Labels the bar with the factor between the two figures, so that a reader needn't know whether more is better. */
  private static Bar bar(String label, String detail, double ratio, boolean isLoss) {
    return new Bar(
        label,
        detail,
        ratio,
        isLoss,
        String.format(Locale.ROOT, "%.1f ×", Math.max(ratio, 1 / ratio)));
  }

  private static HarnessException missing(String name) {
    return new HarnessException("the results lack the case '" + name + "' of the README's chart");
  }
}

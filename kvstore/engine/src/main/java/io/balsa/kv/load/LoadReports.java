package io.balsa.kv.load;

import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.LoadSource;
import io.balsa.kv.proto.admin.PrefixUsage;
import io.balsa.kv.proto.admin.RecentRejections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Pure functions of load reports. */
public final class LoadReports {
  /** The name under which the report combines all keys outside the listed prefixes. */
  public static final String OTHER_KEYS = "(other keys)";

  private static final int SOURCES_MAX = 20;

  private LoadReports() {}

  /** Adds up the loads of several members. The connections and each quota are those of the member where they are fullest. */
  public static LoadReport merge(List<LoadReport> members) {
    Usage total = Usage.NONE;
    Map<String, Usage> clients = new TreeMap<>();
    Map<String, Usage> prefixes = new TreeMap<>();
    Map<String, RecentRejections> rejections = new TreeMap<>();
    Map<String, PrefixUsage> quotas = new TreeMap<>();
    for (LoadReport member : members) {
      total = total.plus(Usage.of(member.getTotal()));
      add(member.getClientsList(), clients);
      add(member.getPrefixesList(), prefixes);
      for (RecentRejections limit : member.getRejectionsList()) {
        rejections.merge(limit.getReason(), limit, LoadReports::sum);
      }
      for (PrefixUsage quota : member.getQuotasList()) {
        quotas.merge(
            quota.getPrefix(), quota, (a, b) -> a.getUsedBytes() >= b.getUsedBytes() ? a : b);
      }
    }
    LoadReport fullest =
        members.stream()
            .filter(member -> member.getConnectionsMax() > 0)
            .max(
                Comparator.comparingDouble(
                    member -> (double) member.getConnections() / member.getConnectionsMax()))
            .orElse(LoadReport.getDefaultInstance());
    return LoadReport.newBuilder()
        .setTotal(total.toSource(""))
        .addAllClients(heaviest(clients))
        .addAllPrefixes(heaviest(prefixes))
        .addAllRejections(rejections.values())
        .addAllQuotas(quotas.values())
        .setConnections(fullest.getConnections())
        .setConnectionsMax(fullest.getConnectionsMax())
        .build();
  }

  private static void add(List<LoadSource> sources, Map<String, Usage> sums) {
    sources.forEach(source -> sums.merge(source.getName(), Usage.of(source), Usage::plus));
  }

  private static RecentRejections sum(RecentRejections a, RecentRejections b) {
    RecentRejections larger = a.getPerSecond() >= b.getPerSecond() ? a : b;
    return larger.toBuilder().setPerSecond(a.getPerSecond() + b.getPerSecond()).build();
  }

  static List<LoadSource> heaviest(Map<String, Usage> perSecond) {
    return perSecond.entrySet().stream()
        .sorted(Comparator.comparingDouble(source -> -source.getValue().weight()))
        .limit(SOURCES_MAX)
        .map(source -> source.getValue().toSource(source.getKey()))
        .toList();
  }
}

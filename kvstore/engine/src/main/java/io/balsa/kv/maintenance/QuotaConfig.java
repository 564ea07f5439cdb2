package io.balsa.kv.maintenance;

/**
 * The settings of the {@link QuotaEnforcer}. Immutable.
 *
 * @param quotaBytes the maximum size of the store; 0 or less for no limit
 * @param manualDisarm whether only an operator disarms the NOSPACE alarm, as in etcd. If false, the member disarms the
 *     alarm when enough space is free again
 */
public record QuotaConfig(long quotaBytes, boolean manualDisarm) {

  boolean isWithinQuota(long bytes) {
    return quotaBytes <= 0 || bytes < quotaBytes;
  }

  /** Whether the size is below 90 % of the quota. The margin prevents the next put from raising the alarm again. */
  boolean hasHeadroom(long bytes) {
    return quotaBytes <= 0 || bytes < quotaBytes - quotaBytes / 10;
  }
}

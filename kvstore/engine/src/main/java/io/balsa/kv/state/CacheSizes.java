package io.balsa.kv.state;

/**
 * The memory that the caches of a state occupy, in bytes. Immutable.
 *
 * @param blocks RocksDB's block cache
 * @param values the off-heap cache of values (decision 42)
 * @param ranges the heap cache of range segments (decision 42)
 */
public record CacheSizes(long blocks, long values, long ranges) {}

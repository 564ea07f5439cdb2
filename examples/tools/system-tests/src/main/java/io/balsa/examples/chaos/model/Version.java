package io.balsa.examples.chaos.model;

/** A version of a key. {@code version} is the number of versions since the key's creation. Immutable. */
public record Version(String value, long create, long mod, long version, long lease) {}

package io.balsa.kv.simulator.fault;

import io.balsa.kv.simulator.member.SimMember;
import java.util.function.Consumer;

/**
 * A kind of fault.
 *
 * @param name its switch, and its counter
 * @param percent the share of the seeds that use it
 */
record Fault(String name, int percent, Consumer<SimMember> strike) {}

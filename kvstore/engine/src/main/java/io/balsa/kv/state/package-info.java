/**
 * The replicated state: keys with all their revisions, leases, alarms, users and roles. This package applies
 * committed commands and produces the same responses and events on every member.
 *
 * <p>The package depends on {@code kv.model}, the API's messages and raft-core's {@code model} and {@code spi}, but not
 * on gRPC, Netty, the server or the Raft driver. The result of a command never depends on clocks, random numbers or the
 * iteration order of hash tables. The group's apply thread applies one batch at a time. Readers on any thread see only
 * complete batches. A background thread removes compacted history without changing the result of any read or command.
 *
 * <pre>
 *   log entries     one batch                              one write         readers, any thread
 *  ┌───────────┐   ┌───────────────────────────────────┐   ┌─────────────┐   ┌────────────────────────┐
 *  │ KvCommand ├──►│ CommandBatch: TxnEvaluator,       ├──►│ changed     ├──►│ PublishedState:        │
 *  └───────────┘   │ MvccWriter, AuthCommands, …       │   │ rows and    │   │ a store snapshot for   │
 *                  │ on a BatchOverlay                 │   │ Applied-    │   │ views, history, leases │
 *                  └───────────────────────────────────┘   │ StateRow    │   └────────────────────────┘
 *                                                          └──────┬──────┘
 *  ┌─ the ordered store: one key space ───────────────────────────▼───────────────────────────────────────────────┐
 *  │ latest       key                   ► mod, sub, create, version, lease, small value   current reads: one scan │
 *  │ history      revision, sub         ► event, key, value, previous version             watches, past values    │
 *  │ index        key, newest first     ► superseded version without value                reads at old revisions  │
 *  │ leases       lease id              ► granted TTL, remaining TTL                      expiry by the leader    │
 *  │ attached     lease id, key         ►                                                 revocation              │
 *  │ alarms       member id, alarm type ► origin: operator or member                      blocks commands         │
 *  │ users        name                  ► password hash, roles                            authorization           │
 *  │ roles        name                  ► permissions                                     authorization           │
 *  │ single rows  name of the row       ► applied entry, revisions, compaction progress,  restart                 │
 *  │                                      auth settings                                                           │
 *  └──────────────────────────────────────────────────────────────────────────────────────────────────────────────┘
 * </pre>
 */
@NullMarked
package io.balsa.kv.state;

import org.jspecify.annotations.NullMarked;

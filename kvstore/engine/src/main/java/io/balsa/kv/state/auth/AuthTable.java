package io.balsa.kv.state.auth;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.balsa.kv.proto.Role;
import io.balsa.kv.proto.command.AuthSettings;
import io.balsa.kv.proto.command.UserRow;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.PagedRows;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Reads and writes the rows of users and roles. They are kept in memory as an {@link AuthState}, against which every
 * command is authorized. Reading is thread-safe if the given reader is thread-safe.
 */
public final class AuthTable {
  private AuthTable() {}

  /** @throws StorageException if a row is damaged */
  public static AuthState load(OrderedReader rows) {
    byte[] settings = rows.get(Tables.AUTH);
    if (settings == null) {
      return AuthState.INITIAL;
    }
    return AuthState.of(
        parse(AuthSettings.parser(), settings),
        all(
            rows,
            Tables.allUsers(),
            UserRow.parser(),
            row -> row.getUser().getName().toStringUtf8()),
        all(rows, Tables.allRoles(), Role.parser(), role -> role.getName().toStringUtf8()));
  }

  /** Returns the {@linkplain AuthState#heapBytes() heap} that {@link #load} would take. Needs memory for one row. */
  public static long heapBytes(OrderedReader rows) {
    return sum(rows, Tables.allUsers(), row -> AuthState.userBytes(parse(UserRow.parser(), row)))
        + sum(rows, Tables.allRoles(), row -> AuthState.roleBytes(parse(Role.parser(), row)));
  }

  private static long sum(OrderedReader rows, Span span, ToLongFunction<byte[]> sizeOf) {
    long bytes = 0;
    for (long size : PagedRows.of(rows, span, (key, row) -> sizeOf.applyAsLong(row))) {
      bytes += size;
    }
    return bytes;
  }

  private static <T extends Message> SortedMap<String, T> all(
      OrderedReader rows, Span span, Parser<T> parser, Function<T, String> nameOf) {
    SortedMap<String, T> result = new TreeMap<>();
    try (StoreCursor cursor = rows.cursor(span.fromKey(), span.toKey(), Direction.UP)) {
      while (cursor.next()) {
        T row = parse(parser, cursor.value());
        result.put(nameOf.apply(row), row);
      }
    }
    return result;
  }

  private static <T extends Message> T parse(Parser<T> parser, byte[] row) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new DataCorruptionException("an auth row is damaged", e);
    }
  }

  /** Writes the rows that differ between two states. */
  public static void store(BatchOverlay rows, AuthState before, AuthState after) {
    rows.put(Tables.AUTH, after.settings().toByteArray());
    store(rows, before.users(), after.users(), Tables::user);
    store(rows, before.roles(), after.roles(), Tables::role);
  }

  /** Writes the changed rows of one table. Rows are compared by identity, because states share unchanged rows. */
  private static <T extends Message> void store(
      BatchOverlay rows,
      SortedMap<String, T> before,
      SortedMap<String, T> after,
      Function<String, byte[]> rowOf) {
    for (String name : before.keySet()) {
      if (!after.containsKey(name)) {
        rows.delete(rowOf.apply(name));
      }
    }
    after.forEach((name, row) -> {
      if (before.get(name) != row) {
        rows.put(rowOf.apply(name), row.toByteArray());
      }
    });
  }
}

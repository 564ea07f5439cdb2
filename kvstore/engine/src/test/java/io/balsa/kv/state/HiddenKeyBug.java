package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.RocksStore;
import io.balsa.kv.state.store.StoreSnapshot;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A deliberately broken store that can't find one of its keys, so that every write to the key creates it anew. */
public final class HiddenKeyBug {
  private HiddenKeyBug() {}

  public static OrderedStore open(Path dir, KvStateConfig config, String missing) {
    RocksStore store = RocksStore.open(dir, config.storeSettings());
    byte[] row = Tables.latest(ByteString.copyFromUtf8(missing));
    return proxy(
        OrderedStore.class,
        (method, args) -> {
          Object answer = call(method, store, args);
          return answer instanceof StoreSnapshot snapshot ? hiding(snapshot, row) : answer;
        });
  }

  private static StoreSnapshot hiding(StoreSnapshot snapshot, byte[] row) {
    return proxy(
        StoreSnapshot.class,
        (method, args) ->
            method.getName().equals("get") && Arrays.equals((byte[]) args[0], row)
                ? null
                : call(method, snapshot, args));
  }

  private interface Body {
    @Nullable Object call(Method method, Object[] args) throws Throwable;
  }

  private static <T> T proxy(Class<T> type, Body body) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, args) -> body.call(method, args)));
  }

  private static @Nullable Object call(Method method, Object on, Object[] args) throws Throwable {
    try {
      return method.invoke(on, args);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}

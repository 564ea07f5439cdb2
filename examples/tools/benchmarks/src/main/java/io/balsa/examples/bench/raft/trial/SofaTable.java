package io.balsa.examples.bench.raft.trial;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/** The state of {@link Workload#GROUPS}. As in Balsa, a batch and its index are one write without a write-ahead log. */
final class SofaTable extends StateMachineAdapter {
  private static final byte[] APPLIED = {-1};
  private static final Options OPTIONS =
      new Options()
          .setCreateIfMissing(true)
          .setAllowFAllocate(false)
          .setCompressionType(CompressionType.LZ4_COMPRESSION)
          .setTableFormatConfig(
              new BlockBasedTableConfig()
                  .setBlockCache(new LRUCache(768 << 20))
                  .setFilterPolicy(new BloomFilter(10)));
  private static final WriteOptions UNLOGGED = new WriteOptions().setDisableWAL(true);

  private final RocksDB db;

  SofaTable(Path directory) throws RocksDBException {
    db = RocksDB.open(OPTIONS, directory.toString());
  }

  @Override
  public void onApply(Iterator entries) {
    List<Closure> waiting = new ArrayList<>();
    Map<ByteBuffer, byte[]> unwritten = new HashMap<>();
    ByteBuffer applied = ByteBuffer.allocate(2 * Long.BYTES);
    try (WriteBatch batch = new WriteBatch()) {
      for (; entries.hasNext(); entries.next()) {
        byte[] key = new byte[Workload.KEY_BYTES];
        entries.getData().duplicate().get(key);
        byte[] old = unwritten.get(ByteBuffer.wrap(key));
        byte[] row =
            Workload.row(
                writes(old != null ? old : db.get(key)) + 1, entries.getData().duplicate());
        unwritten.put(ByteBuffer.wrap(key), row);
        batch.put(key, row);
        applied.clear().putLong(entries.getTerm()).putLong(entries.getIndex());
        if (entries.done() != null) {
          waiting.add(entries.done());
        }
      }
      batch.put(APPLIED, applied.array());
      db.write(UNLOGGED, batch);
    } catch (RocksDBException e) {
      throw new IllegalStateException(e);
    }
    waiting.forEach(done -> done.run(Status.OK()));
  }

  private static long writes(byte @Nullable [] row) {
    return row == null ? 0 : ByteBuffer.wrap(row).getLong();
  }

  long commands() {
    long sum = 0;
    try (RocksIterator rows = db.newIterator()) {
      for (rows.seekToFirst(); rows.isValid(); rows.next()) {
        sum += rows.key().length == Workload.KEY_BYTES ? writes(rows.value()) : 0;
      }
    }
    return sum;
  }

  @Override
  public void onShutdown() {
    db.close();
  }
}

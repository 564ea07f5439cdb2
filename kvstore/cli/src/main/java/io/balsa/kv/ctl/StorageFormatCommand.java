package io.balsa.kv.ctl;

import io.balsa.kv.ctl.output.CtlException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/** The commands of {@code etcdutl} that rewrite a data directory for etcd. They fail, so that no script relies on their result. */
@Command(
    name = "migrate",
    aliases = "backup",
    description = "Explains how to save data for a version of etcd.")
final class StorageFormatCommand implements Callable<Integer> {
  @Unmatched List<String> unusedArguments = new ArrayList<>();

  @Override
  public Integer call() {
    throw new CtlException(
        "Balsa's files don't depend on a version of etcd, and need no migration. For a backup,"
            + " or to go back to etcd, run 'etcdctl snapshot save' against a running member");
  }
}

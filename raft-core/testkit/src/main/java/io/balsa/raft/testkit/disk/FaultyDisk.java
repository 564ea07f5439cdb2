package io.balsa.raft.testkit.disk;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;

/** Wraps a disk and makes its n-th call fail. Calls of every kind are counted. Thread-safe. */
public final class FaultyDisk extends InterceptedDisk {
  /** The kinds of failures. */
  public enum Fault {
    /** The call fails with EIO. */
    BROKEN("Input/output error"),
    /** A call that may need disk space fails with ENOSPC. Other calls succeed. */
    FULL("No space left on device"),
    /** A read or write transfers fewer bytes than requested. Other calls succeed. */
    SHORT("");

    private final String message;

    Fault(String message) {
      this.message = message;
    }

    /** Returns the operating system's message. */
    public String message() {
      return message;
    }
  }

  private Fault fault = Fault.SHORT;
  private long failsAt = Long.MAX_VALUE;
  private boolean isPermanent;
  private long calls;
  private boolean failed;

  public FaultyDisk(Disk disk) {
    super(disk);
  }

  /**
   * @param call the number of the call that fails, starting at 1
   * @param lasting whether all later calls fail, too
   */
  public synchronized void failAt(long call, Fault how, boolean lasting) {
    failsAt = call;
    fault = how;
    isPermanent = lasting;
  }

  /** Makes all further calls succeed. */
  public synchronized void heal() {
    failsAt = Long.MAX_VALUE;
  }

  public synchronized long calls() {
    return calls;
  }

  /** Returns whether a call has failed or transferred fewer bytes. */
  public synchronized boolean failed() {
    return failed;
  }

  @Override
  protected synchronized boolean intercept(Call call) throws IOException {
    calls++;
    if (calls < failsAt || (calls > failsAt && !isPermanent)) {
      return false;
    }
    boolean moves = call == Call.READ || call == Call.WRITE || call == Call.EXTEND;

    if (fault == Fault.SHORT ? !moves : fault == Fault.FULL && !call.isChange()) {
      return false;
    }
    failed = true;
    if (fault == Fault.SHORT) {
      return true;
    }
    throw new IOException(fault.message);
  }
}

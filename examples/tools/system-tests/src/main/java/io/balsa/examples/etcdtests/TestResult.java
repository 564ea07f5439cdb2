package io.balsa.examples.etcdtests;

import com.google.gson.GsonBuilder;

/**
 * The result of a test or subtest. Immutable.
 *
 * @param suite the package, such as {@code common}
 * @param test the full name, such as {@code TestKVPut/NoTLS}
 * @param detail the first error of a failed test, or why the test isn't applicable
 */
record TestResult(String suite, String test, Outcome outcome, double seconds, String detail) {
  /** Returns a name that is unique among all packages. */
  String id() {
    return suite + "/" + test;
  }

  String toJson() {
    return new GsonBuilder().disableHtmlEscaping().create().toJson(this);
  }
}

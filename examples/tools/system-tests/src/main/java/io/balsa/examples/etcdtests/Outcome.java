package io.balsa.examples.etcdtests;

import com.google.gson.annotations.SerializedName;

/** The outcome of a test, with its name in JSON. */
enum Outcome {
  @SerializedName("passed")
  PASSED,
  @SerializedName("failed")
  FAILED,
  /** The test can't succeed with Balsa, or skipped itself. */
  @SerializedName("not applicable")
  NOT_APPLICABLE
}

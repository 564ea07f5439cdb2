package io.balsa.examples.etcdtests;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TestPatternTest {
  @ParameterizedTest
  @CsvSource({
    "'',                     TestKVPut, true,  ^TestKVPut$",
    "KV,                     TestKVPut, true,  ^TestKVPut$",
    "^TestKV$,               TestKVPut, false, ''",
    "TestKVPut/NoTLS,        TestKVPut, true,  ^TestKVPut$/NoTLS",
    "TestA/x|Put/y|TestB,    TestKVPut, true,  ^TestKVPut$/y",
    "Test(A|KVPut)/[/|]/z,   TestKVPut, true,  '^TestKVPut$/[/|]/z'",
    "Watch,                  TestKVPut, false, ''"
  })
  void selectsSubtestsOfTest(String pattern, String test, boolean selected, String within) {
    TestPattern parsed = TestPattern.parse(pattern);
    assertThat(parsed.selects(test)).isEqualTo(selected);
    assertThat(parsed.within(test)).isEqualTo(within);
  }
}

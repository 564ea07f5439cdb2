#!/usr/bin/env bash
# protobuf-java 4.37.1: code from protoc 4.33.2 that is compiled against it no longer runs with 4.33.2 or 4.36.2.
#
# Expected: generated code needs a runtime that is at least as new as protoc, and checks this when it is loaded. So a library that
# pins an old protoc should run with the older runtime of a framework. But 4.37 adds helpers to GeneratedMessage.Builder, and javac
# binds the unchanged source to them. The check of the version passes, and most messages work. The first change of a repeated
# number throws NoSuchMethodError. Compile against the oldest supported runtime. For Linux on x86-64.
set -euo pipefail
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

for artifact in protoc:4.33.2:exe:linux-x86_64 protobuf-java:{4.33.2,4.36.2,4.37.1}; do
  mvn -q -B dependency:copy -Dartifact="com.google.protobuf:$artifact" -DoutputDirectory=.
done
echo 'syntax = "proto3"; message Ids { repeated int64 ids = 1; }' >wire.proto
cat >Use.java <<'EOF'
class Use {
  public static void main(String[] args) {
    Wire.Ids.Builder builder = Wire.Ids.getDefaultInstance().toBuilder();
    try {
      builder.addIds(1);
      System.out.println("works");
    } catch (NoSuchMethodError e) {
      System.out.println("NoSuchMethodError");
    }
  }
}
EOF
chmod +x protoc-*
./protoc-* --java_out=. wire.proto
for compiled in 4.33.2 4.37.1; do
  javac -cp "protobuf-java-$compiled.jar" -d "$compiled" Wire.java Use.java
  for runtime in 4.33.2 4.36.2 4.37.1; do
    echo "compiled against $compiled, runtime $runtime: $(java -cp "$compiled:protobuf-java-$runtime.jar" Use)"
  done
done | tee seen
if diff - seen <<'EOF'; then
compiled against 4.33.2, runtime 4.33.2: works
compiled against 4.33.2, runtime 4.36.2: works
compiled against 4.33.2, runtime 4.37.1: works
compiled against 4.37.1, runtime 4.33.2: NoSuchMethodError
compiled against 4.37.1, runtime 4.36.2: NoSuchMethodError
compiled against 4.37.1, runtime 4.37.1: works
EOF
  echo "as described: the compiler's class path decides the oldest runtime, not protoc"
else
  echo "changed: see the difference above"
  exit 1
fi

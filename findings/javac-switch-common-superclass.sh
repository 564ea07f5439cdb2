#!/usr/bin/env bash
# javac 25.0.2 and Netty 4.2.22: a switch expression that chooses between the two classic event loop groups no longer runs with Netty 4.1.
#
# Expected: source that names only classes of Netty 4.1 runs with 4.1, whichever javac has compiled it with --release 17. That holds for
# javac 17. But javac 25 writes the common superclass of the two branches into the stack map, and in 4.2 this is the new
# MultiThreadIoEventLoopGroup. The verifier then fails to load it. A return statement in each branch avoids this.
#
# Output seen: "javac 17: works, javac 25: NoClassDefFoundError". Needs micromamba and Maven.
set -euo pipefail
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

for netty in 4.1.133 4.2.22; do
  for module in common buffer transport transport-classes-epoll transport-native-unix-common; do
    mvn -q -B dependency:copy -Dartifact="io.netty:netty-$module:$netty.Final" -DoutputDirectory=$netty
  done
done
cat >Loops.java <<'JAVA'
public class Loops {
  static io.netty.channel.EventLoopGroup create(int kind) {
    return switch (kind) {
      case 0 -> new io.netty.channel.nio.NioEventLoopGroup(1);
      default -> new io.netty.channel.epoll.EpollEventLoopGroup(1);
    };
  }

  public static void main(String[] args) {
    create(0);
    System.out.println("works");
    System.exit(0);
  }
}
JAVA

outcome() {
  micromamba create --quiet --yes --root-prefix "$tmp/mamba" --prefix "$tmp/$1" --channel conda-forge "openjdk=$1" >/dev/null
  "$1/bin/javac" --release 17 -cp '4.2.22/*' Loops.java 2>/dev/null
  { "$1/bin/java" -cp '.:4.1.133/*' Loops 2>&1 || true; } | grep -oE 'works|NoClassDefFoundError'
}

seen="javac 17: $(outcome 17.0.18), javac 25: $(outcome 25.0.2)"
echo "$seen"
[[ $seen == 'javac 17: works, javac 25: NoClassDefFoundError' ]] || { echo "changed: see the line above" && exit 1; }
echo "as described"

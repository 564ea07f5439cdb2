#!/bin/sh
# Runs the Maven release that this project is built with. Fetches it once, with nothing but a JDK, checks its SHA-512, and
# keeps it under ~/.m2/wrapper. MVNW_REPOURL names another repository than Maven Central; MVNW_MAVEN_HOME a Maven to use as
# it is. Without a network, an installed Maven of at least 3.10 will do.
set -eu

project=$(cd "$(dirname "$0")" && pwd)
. "$project/.mvn/wrapper/maven.properties"
maven="${MAVEN_USER_HOME:-$HOME/.m2}/wrapper/dists/apache-maven-$mavenVersion"

if [ -n "${JAVA_HOME:-}" ]; then java="$JAVA_HOME/bin/java"; else java=java; fi
if ! command -v "$java" >/dev/null 2>&1; then
  echo "mvnw: no java found: install a JDK of at least 25, or set JAVA_HOME to one" >&2
  exit 1
fi

if [ -n "${MVNW_MAVEN_HOME:-}" ]; then
  maven=$MVNW_MAVEN_HOME
elif [ ! -x "$maven/bin/mvn" ]; then
  if ! "$java" "$project/.mvn/wrapper/FetchMaven.java" "$mavenVersion" "$mavenSha512" "$maven"; then
    if command -v mvn >/dev/null 2>&1; then
      echo "mvnw: using the installed $(mvn --version 2>/dev/null | head -n 1)" >&2
      exec mvn "$@"
    fi
    exit 1
  fi
fi
exec "$maven/bin/mvn" "$@"

# Proposes updates of libraries and plugins. The comments in the POMs give the reasons for the limits.
version: 2
updates:
  - package-ecosystem: maven
    directories:
      - /
      - /docs/api
    schedule:
      interval: weekly
    groups:
      plugins:
        patterns: ["*-maven-plugin", "*:maven-*-plugin"]
      libraries:
        update-types: [minor, patch]
    ignore:
      # The newest static checks that run on JDK 17.
      - dependency-name: com.google.errorprone:error_prone_core
        versions: [">= 2.43"]
      - dependency-name: com.uber.nullaway:nullaway
        update-types: [version-update:semver-major, version-update:semver-minor]
      # Later versions need Maven 3.9.
      - dependency-name: org.apache.maven.plugins:maven-enforcer-plugin
        versions: [">= 3.8"]
      - dependency-name: org.apache.maven.plugins:maven-failsafe-plugin
        versions: [">= 3.7"]
      - dependency-name: org.apache.maven.plugins:maven-surefire-plugin
        versions: [">= 3.7"]
      - dependency-name: org.codehaus.mojo:exec-maven-plugin
        versions: [">= 3.7"]
      - dependency-name: org.codehaus.mojo:flatten-maven-plugin
        versions: [">= 1.9"]
      # The library must run with the versions of Spring Boot 3.5.
      - dependency-name: ch.qos.logback:*
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: com.fasterxml.jackson*
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: io.grpc:*
        versions: [">= 1.86"]
      - dependency-name: io.micrometer:*
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: net.javacrumbs.shedlock:*
        update-types: [version-update:semver-major]
      - dependency-name: org.springframework*
        update-types: [version-update:semver-major]
      # Generated code refuses a runtime that is older than its generator. The BOMs bring the updates of the runtimes.
      - dependency-name: com.google.protobuf:protoc
      - dependency-name: com.google.protobuf:protobuf-java
      - dependency-name: io.grpc:protoc-gen-grpc-java
      # The tests name the oldest supported Netty. netty-bom sets the version that Balsa uses.
      - dependency-name: io.netty:netty-all
      - dependency-name: io.netty:netty-buffer
      - dependency-name: io.netty:netty-codec
      - dependency-name: io.netty:netty-common
      - dependency-name: io.netty:netty-handler
      - dependency-name: io.netty:netty-resolver
      - dependency-name: io.netty:netty-transport*

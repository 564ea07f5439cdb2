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
      # The library must run with the versions of Spring Boot 3.5.
      - dependency-name: ch.qos.logback:* # only for the starter's tests; update the root POM by hand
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
      # The tests name the oldest supported Netty. netty-bom sets the version that Balsa uses.
      - dependency-name: io.netty:netty-all
      - dependency-name: io.netty:netty-buffer
      - dependency-name: io.netty:netty-codec
      - dependency-name: io.netty:netty-common
      - dependency-name: io.netty:netty-handler
      - dependency-name: io.netty:netty-resolver
      - dependency-name: io.netty:netty-transport*

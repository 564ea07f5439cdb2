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
      # Follows the frameworks; see protoc.version in pom.xml. protobuf-bom brings the updates of the runtime.
      - dependency-name: com.google.protobuf:protoc

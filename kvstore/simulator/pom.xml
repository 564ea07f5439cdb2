<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.balsa</groupId>
    <artifactId>balsa</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>balsa-kv-simulator</artifactId>

  <name>Balsa: store, simulator</name>
  <description>Whole members, their clients and their operator under one seed. Not published.</description>

  <dependencies>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-raft-simulator</artifactId>
    </dependency>
    <!-- The heap store. -->
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv-engine</artifactId>
      <type>test-jar</type>
    </dependency>
  </dependencies>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.balsa</groupId>
    <artifactId>balsa</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>raft-core</artifactId>
  <packaging>pom</packaging>
  <name>Balsa: library</name>
  <description>The modules of the Raft library.</description>

  <!-- Dependencies point one way: core ◄ archive ◄ server ◄ objects, spring-boot; server ◄ testkit ◄ simulator; archive ◄ s3. -->
  <modules>
    <module>bom</module>
    <module>test-support</module>
    <module>core</module>
    <module>archive</module>
    <module>s3</module>
    <module>server</module>
    <module>objects</module>
    <module>testkit</module>
    <module>simulator</module>
    <module>spring-boot</module>
    <module>tests</module>
  </modules>
</project>

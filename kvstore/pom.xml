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

  <artifactId>kvstore</artifactId>
  <packaging>pom</packaging>
  <name>Balsa: store</name>
  <description>The modules of the etcd-compatible store.</description>

  <!-- Dependencies point one way: api ◄ engine ◄ server ◄ cli ◄ packaging, server ◄ testkit ◄ shaded, and server ◄ harness. -->
  <modules>
    <module>api</module>
    <module>engine</module>
    <module>server</module>
    <module>cli</module>
    <module>testkit</module>
    <module>harness</module>
    <module>simulator</module>
    <module>packaging</module>
    <module>tests</module>
  </modules>

  <build>
    <plugins>
      <!-- target/dist belongs to the module packaging, which may be built before this one. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>old-dist</id>
            <phase>none</phase>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <!-- The quick build omits the shaded jar, which has no code of its own. -->
  <profiles>
    <profile>
      <id>full</id>
      <modules>
        <module>shaded</module>
      </modules>
    </profile>
    <profile>
      <id>fix</id>
      <modules>
        <module>shaded</module>
      </modules>
    </profile>
    <profile>
      <id>release</id>
      <modules>
        <module>shaded</module>
      </modules>
    </profile>
  </profiles>
</project>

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

  <artifactId>balsa-kv-tests</artifactId>
  <name>Balsa: store, tests</name>
  <description>Tests of whole members and clusters, and the member with planted bugs for chaos tests.</description>

  <dependencies>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv-testkit</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv-harness</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Tests with real members mostly wait. In this order, the last ones are short. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <forkCount>${test.forks}</forkCount>
          <runOrder>alphabetical</runOrder>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>full</id>
      <properties>
        <test.forks>5</test.forks>
      </properties>
    </profile>

    <!--
      Dependencies of the tests. With -Dmaven.test.skip=true Maven neither builds nor downloads them; examples/bin/cluster relies on
      that to build quickly.
    -->
    <profile>
      <id>tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>com.github.luben</groupId>
          <artifactId>zstd-jni</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.balsa</groupId>
          <artifactId>balsa-kv-engine</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.balsa</groupId>
          <artifactId>balsa-raft-simulator</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.balsa</groupId>
          <artifactId>balsa-raft-objects</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.etcd</groupId>
          <artifactId>jetcd-core</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.netty</groupId>
          <artifactId>netty-pkitesting</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>

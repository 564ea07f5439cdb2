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

  <artifactId>examples</artifactId>
  <packaging>pom</packaging>
  <name>Balsa: examples</name>
  <description>The examples, the benchmarks and the system tests, with their launchers in bin.</description>

  <!-- Clusters of the store come from kvstore/harness. -->
  <modules>
    <module>quickstart</module>
    <module>spring-service</module>
    <module>tools/benchmarks</module>
    <module>tools/system-tests</module>
  </modules>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.balsa</groupId>
        <artifactId>examples-quickstart</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <!-- Tests and launchers run kvstore/target/dist, so it must be built first. -->
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv-packaging</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <!-- examples/bin runs each module from its target/dist/lib: the module's jar and its runtime dependencies. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <configuration>
            <outputDirectory>${project.build.directory}/dist/lib</outputDirectory>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <executions>
            <execution>
              <id>collect-libraries</id>
              <phase>package</phase>
              <goals>
                <goal>copy-dependencies</goal>
              </goals>
              <configuration>
                <includeScope>runtime</includeScope>
                <outputDirectory>${project.build.directory}/dist/lib</outputDirectory>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <!-- Tests named *ProcessIT start the server from kvstore/target/dist, as users do, so they run after package. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
          <configuration>
            <useModulePath>false</useModulePath>
            <trimStackTrace>false</trimStackTrace>
            <environmentVariables>
              <!--
                For the members and tools that the tests start. They end before optimized compilation pays off.
              -->
              <JAVA_OPTS>-XX:TieredStopAtLevel=1</JAVA_OPTS>
            </environmentVariables>
            <systemPropertyVariables>
              <logback.configurationFile>io/balsa/kv/testkit/logback.xml</logback.configurationFile>
            </systemPropertyVariables>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <profile>
      <id>full</id>
      <modules>
        <module>pinned</module>
      </modules>
    </profile>
  </profiles>
</project>

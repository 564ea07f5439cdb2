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

  <artifactId>balsa-api-site</artifactId>
  <packaging>pom</packaging>
  <name>Balsa: API documentation</name>
  <description>The Javadoc of the public API as one site in target/site, without the Spring Boot starter.</description>

  <dependencies>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-raft</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-raft-archive</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-raft-s3</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-raft-server</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-raft-objects</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-raft-testkit</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-transport-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-storage-rocksdb</artifactId>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv</artifactId>
    </dependency>
    <!-- Optional for balsa-raft-server. -->
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <version>${micrometer.version}</version>
    </dependency>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv-testkit</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Copies the sources without descriptors: Javadoc documents several modules together only if all of them have one. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <id>sources</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <pathconvert property="roots" pathsep=",">
                  <dirset dir="${maven.multiModuleProjectDirectory}" includes="*/src/main/java,*/*/src/main/java" />
                </pathconvert>
                <delete dir="${project.build.directory}/sources" />
                <copy todir="${project.build.directory}/sources">
                  <multirootfileset basedirs="${roots}" type="file" includes="${api.sources}" excludes="io/balsa/spring/,io/balsa/kv/daemon/" />
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>site</id>
            <phase>package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${java.home}/bin/javadoc</executable>
              <classpathScope>test</classpathScope>
              <arguments>
                <argument>-J-XX:TieredStopAtLevel=1</argument>
                <argument>-quiet</argument>
                <argument>-Werror</argument>
                <argument>-Xdoclint:all,-missing</argument>
                <argument>-notimestamp</argument>
                <argument>-encoding</argument>
                <argument>UTF-8</argument>
                <argument>-charset</argument>
                <argument>UTF-8</argument>
                <argument>--release</argument>
                <argument>${maven.compiler.release}</argument>
                <argument>-protected</argument>
                <argument>-doctitle</argument>
                <argument>Balsa ${project.version}</argument>
                <argument>-windowtitle</argument>
                <argument>Balsa ${project.version}</argument>
                <argument>-overview</argument>
                <argument>${project.basedir}/overview.html</argument>
                <argument>-group</argument>
                <argument>Replicate a state machine</argument>
                <argument>io.balsa.raft:io.balsa.raft.server*:io.balsa.raft.objects*:io.balsa.raft.archive:io.balsa.raft.spi:io.balsa.raft.runtime:io.balsa.raft.session:io.balsa.raft.model</argument>
                <argument>-group</argument>
                <argument>Connect and store</argument>
                <argument>io.balsa.raft.transport*:io.balsa.raft.file:io.balsa.raft.memory:io.balsa.raft.storage*:io.balsa.raft.s3</argument>
                <argument>-group</argument>
                <argument>Test</argument>
                <argument>io.balsa.raft.testkit*</argument>
                <argument>-group</argument>
                <argument>Run the key-value store in your process</argument>
                <argument>io.balsa.kv*</argument>
                <argument>-group</argument>
                <argument>For authors of transports</argument>
                <argument>io.balsa.raft.message</argument>
                <argument>-d</argument>
                <argument>${project.build.directory}/site</argument>
                <argument>-classpath</argument>
                <classpath/>
                <argument>-sourcepath</argument>
                <argument>${project.build.directory}/sources</argument>
                <argument>-subpackages</argument>
                <argument>io.balsa</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

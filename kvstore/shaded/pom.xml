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

  <artifactId>balsa-kv-shaded</artifactId>
  <name>Balsa: store, shaded</name>
  <description>The embedded store and its JUnit extension in one jar, with relocated copies of their libraries.</description>

  <properties>
    <publishing.skip>false</publishing.skip>
    <licenses>${project.build.outputDirectory}/META-INF/licenses</licenses>
  </properties>

  <!-- Applications don't inherit the optional dependencies: the jar contains them. -->
  <dependencies>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv-testkit</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-jdk14</artifactId>
      <version>${slf4j.version}</version>
      <optional>true</optional>
    </dependency>
    <!-- Can't be relocated, because its native code contains the names of its classes. -->
    <dependency>
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>license-maven-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>license-files</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>unpack-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <excludeGroupIds>io.balsa</excludeGroupIds>
              <includes>${license.files}</includes>
              <useSubDirectoryPerArtifact>true</useSubDirectoryPerArtifact>
              <outputDirectory>${licenses}</outputDirectory>
              <overWriteReleases>true</overWriteReleases>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- Otherwise, the shaded jar of the last build would be shaded again. -->
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <version>3.6.2</version>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <excludes>
                  <exclude>org.rocksdb:*</exclude>
                  <!-- The JDK's TLS replaces BoringSSL. The others are annotations and unused messages. -->
                  <exclude>io.netty:netty-tcnative-*</exclude>
                  <exclude>*:*annotations</exclude>
                  <exclude>*:jsr305</exclude>
                  <exclude>*:proto-google-common-protos</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <!-- Signatures, duplicates, and files that would compete with those of the application's libraries. -->
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>**/*.proto</exclude>
                    <exclude>module-info.class</exclude>
                    <exclude>META-INF/LICENSE*</exclude>
                    <exclude>META-INF/NOTICE*</exclude>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/*.RSA</exclude>
                    <exclude>META-INF/*.SF</exclude>
                    <exclude>META-INF/*.properties</exclude>
                    <exclude>META-INF/jpms.args</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/proguard/**</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <exclude>META-INF/versions/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>io.grpc:grpc-services</artifact>
                  <excludes>
                    <exclude>io/grpc/binarylog/**</exclude>
                    <exclude>io/grpc/channelz/**</exclude>
                  </excludes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>at.favre.</pattern>
                  <shadedPattern>io.balsa.shaded.at.favre.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.google.</pattern>
                  <shadedPattern>io.balsa.shaded.com.google.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.nimbusds.</pattern>
                  <shadedPattern>io.balsa.shaded.com.nimbusds.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.grpc.</pattern>
                  <shadedPattern>io.balsa.shaded.io.grpc.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.netty.</pattern>
                  <shadedPattern>io.balsa.shaded.io.netty.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.perfmark.</pattern>
                  <shadedPattern>io.balsa.shaded.io.perfmark.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.prometheus.</pattern>
                  <shadedPattern>io.balsa.shaded.io.prometheus.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.HdrHistogram.</pattern>
                  <shadedPattern>io.balsa.shaded.org.HdrHistogram.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.slf4j.</pattern>
                  <shadedPattern>io.balsa.shaded.org.slf4j.</shadedPattern>
                </relocation>
                <!-- The application may use the library itself. Bytes is part of the client's API. -->
                <relocation>
                  <pattern>io.balsa.raft.</pattern>
                  <shadedPattern>io.balsa.shaded.raft.</shadedPattern>
                  <excludes>
                    <exclude>io.balsa.raft.model.Bytes*</exclude>
                  </excludes>
                </relocation>
                <!-- Netty derives the names of its native libraries from its package. -->
                <relocation>
                  <pattern>META-INF/native/libnetty</pattern>
                  <shadedPattern>META-INF/native/libio_balsa_shaded_netty</shadedPattern>
                </relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer" />
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer" />
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/NOTICE</resource>
                  <file>${maven.multiModuleProjectDirectory}/raft-core/bom/NOTICE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/LICENSE</resource>
                  <file>${maven.multiModuleProjectDirectory}/LICENSE</file>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- The tests see what an application gets. -->
          <classpathDependencyExcludes>io.balsa:*,io.grpc:*,io.netty:*,com.google.*:*</classpathDependencyExcludes>
          <!-- Overrides -Dgroups=slow: the quick build has run none of this module's tests. -->
          <groups>!long</groups>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <!-- The module has no sources of its own, and publishes the Javadoc of balsa-kv. -->
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-jar-plugin</artifactId>
            <executions>
              <execution>
                <id>javadoc</id>
                <goals>
                  <goal>jar</goal>
                </goals>
                <configuration>
                  <classifier>javadoc</classifier>
                  <classesDirectory>../server/target/reports/apidocs</classesDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

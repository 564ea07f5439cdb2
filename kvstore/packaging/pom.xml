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

  <artifactId>balsa-kv-packaging</artifactId>
  <name>Balsa: store, packaging</name>
  <description>The distribution in kvstore/target/dist, and the packages for operators.</description>

  <properties>
    <dist>${project.basedir}/../target/dist</dist>
    <!-- Set by the profile native. -->
    <native.executable/>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.balsa</groupId>
      <artifactId>balsa-kv-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>compile</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>old-dist</id>
            <configuration>
              <filesets>
                <fileset>
                  <directory>${dist}</directory>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- The training runs. The JVM accepts an archive only if its class path starts with that of the training run. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${dist}/lib</outputDirectory>
        </configuration>
      </plugin>
      <!-- target/dist: what runs, without Maven. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>dist-libraries</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${dist}/lib</outputDirectory>
              <overWriteSnapshots>true</overWriteSnapshots>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>dist-scripts</id>
            <phase>package</phase>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <configuration>
              <outputDirectory>${dist}</outputDirectory>
              <overwrite>true</overwrite>
              <resources>
                <resource>
                  <directory>src/main/dist</directory>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>dist-class-archive</id>
            <phase>package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>sh</executable>
              <arguments>
                <argument>${dist}/bin/balsa-archive</argument>
                <argument>--native</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- What operators install. Takes too long for every build. -->
    <profile>
      <id>packages</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>packages</id>
                <phase>package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>sh</executable>
                  <arguments>
                    <argument>${project.basedir}/build.sh</argument>
                    <argument>${project.version}</argument>
                  </arguments>
                  <environmentVariables>
                    <NATIVE_EXECUTABLE>${native.executable}</NATIVE_EXECUTABLE>
                  </environmentVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- The executable for Linux on x64 (docs/decisions/0027). Needs GraalVM 25 in GRAALVM_HOME or JAVA_HOME, and 4 GB of memory. -->
    <profile>
      <id>native</id>
      <properties>
        <native.executable>${project.build.directory}/balsa-native</native.executable>
      </properties>
      <build>
        <plugins>
          <!-- GraalVM needs the C compiler in any case, as its linker. -->
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>crc32c</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>gcc</executable>
                  <commandlineArgs>-O2 -fPIC -c -o "${project.build.directory}/crc32c.o" native/crc32c.c</commandlineArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.graalvm.buildtools</groupId>
            <artifactId>native-maven-plugin</artifactId>
            <version>1.1.18</version>
            <executions>
              <execution>
                <id>executable</id>
                <!-- Before the profile packages, which packs and checks the executable. -->
                <phase>prepare-package</phase>
                <goals>
                  <goal>compile-no-fork</goal>
                </goals>
              </execution>
            </executions>
            <configuration>
              <imageName>balsa-native</imageName>
              <mainClass>io.balsa.kv.executable.NativeMain</mainClass>
              <classesDirectory>${project.build.outputDirectory}</classesDirectory>
              <!-- balsa-kv-cli contains the metadata for the versions of our dependencies. -->
              <metadataRepository>
                <enabled>false</enabled>
              </metadataRepository>
              <!-- The package has these libraries as files in lib/native. -->
              <exclusions>
                <exclusion>
                  <groupId>io.netty</groupId>
                  <artifactId>netty-transport-native-epoll</artifactId>
                </exclusion>
                <exclusion>
                  <groupId>io.netty</groupId>
                  <artifactId>netty-tcnative-boringssl-static</artifactId>
                </exclusion>
              </exclusions>
              <buildArgs>
                <buildArg>-O3</buildArg>
                <!-- The default would require AVX2. -->
                <buildArg>-march=compatibility</buildArg>
                <buildArg>-Dbalsa.native.crc32c=true</buildArg>
                <buildArg>-H:NativeLinkerOption=${project.build.directory}/crc32c.o</buildArg>
                <buildArg>--enable-native-access=ALL-UNNAMED</buildArg>
                <!-- For the S3 client. -->
                <buildArg>--enable-url-protocols=http,https</buildArg>
                <!-- Netty uses sun.misc.Unsafe without warnings, and allocates buffers without clearing them. -->
                <buildArg>-J--sun-misc-unsafe-memory-access=allow</buildArg>
                <buildArg>--add-opens=java.base/java.nio=ALL-UNNAMED</buildArg>
                <!-- Without Netty's own settings, its classes are initialized at run time, as in a JVM. -->
                <buildArg>--exclude-config</buildArg>
                <buildArg>netty-.*[.]jar</buildArg>
                <buildArg>META-INF/native-image/.*/native-image[.]properties</buildArg>
              </buildArgs>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

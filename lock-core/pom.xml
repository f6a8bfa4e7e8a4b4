<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>lock-core</artifactId>
  <name>Holdfast: lock-core</name>
  <description>The lock table: a pure function from log entries to outcomes and events.</description>

  <properties>
    <doclint>all,-missing</doclint>
  </properties>

  <dependencies>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- build-tools/mutants starts tests with it. -->
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- ArchUnit needs a logging provider. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <!-- Checks imports. ArchitectureTest also finds fully qualified names. -->
          <execution>
            <id>pure-core</id>
            <phase>${lint.phase}</phase>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <RestrictImports>
                  <reason>The core is pure: no clock, I/O, threads, random, Ratis, RocksDB, protobuf or logger</reason>
                  <includeTestCode>false</includeTestCode>
                  <bannedImports>
                    <bannedImport>java.io.**</bannedImport>
                    <bannedImport>java.net.**</bannedImport>
                    <bannedImport>java.nio.**</bannedImport>
                    <bannedImport>java.time.**</bannedImport>
                    <bannedImport>java.util.concurrent.**</bannedImport>
                    <bannedImport>java.util.Random</bannedImport>
                    <bannedImport>java.util.random.**</bannedImport>
                    <bannedImport>java.util.SplittableRandom</bannedImport>
                    <bannedImport>java.util.UUID</bannedImport>
                    <bannedImport>com.google.protobuf.**</bannedImport>
                    <bannedImport>org.apache.ratis.**</bannedImport>
                    <bannedImport>org.rocksdb.**</bannedImport>
                    <bannedImport>org.slf4j.**</bannedImport>
                  </bannedImports>
                  <allowedImports>
                    <allowedImport>static java.nio.charset.StandardCharsets.*</allowedImport>
                  </allowedImports>
                </RestrictImports>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>de.thetaphi</groupId>
        <artifactId>forbiddenapis</artifactId>
        <configuration>
          <signaturesFiles>
            <signaturesFile>${build-tools}/core-forbidden.txt</signaturesFile>
          </signaturesFiles>
        </configuration>
      </plugin>
      <!-- Also lints the programs in build-tools, one of which uses test classes of this module. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>lint-tests</id>
            <configuration>
              <compileSourceRoots combine.children="append">
                <compileSourceRoot>${build-tools}</compileSourceRoot>
              </compileSourceRoots>
              <testExcludes>
                <testExclude>*/src/**</testExclude>
                <testExclude>*/target/**</testExclude>
              </testExcludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

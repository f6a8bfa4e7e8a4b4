<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>protocols</artifactId>
  <packaging>pom</packaging>
  <name>Holdfast: ports</name>
  <description>The parent of each port for another protocol: its dependencies, and the rules for its replicated code.</description>

  <properties>
    <replicated.lint.phase>${lint.phase}</replicated.lint.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.holdfast</groupId>
      <artifactId>port-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
    </dependency>
    <dependency>
      <groupId>io.holdfast</groupId>
      <artifactId>test-support</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>pure-keyspace</id>
            <phase>${lint.phase}</phase>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <RestrictImports>
                  <reason>The keyspace is replicated state: no clock, I/O, threads, random numbers, network or logger</reason>
                  <basePackages>
                    <basePackage>io.holdfast.*.keyspace.**</basePackage>
                    <basePackage>io.holdfast.redis.script.**</basePackage>
                    <basePackage>io.holdfast.redis.value.**</basePackage>
                    <basePackage>io.holdfast.zookeeper.protocol.**</basePackage>
                    <basePackage>io.holdfast.zookeeper.tree.**</basePackage>
                  </basePackages>
                  <includeTestCode>false</includeTestCode>
                  <bannedImports>
                    <bannedImport>io.holdfast.*.server.**</bannedImport>
                    <bannedImport>io.netty.**</bannedImport>
                    <bannedImport>java.io.**</bannedImport>
                    <bannedImport>java.net.**</bannedImport>
                    <bannedImport>java.time.**</bannedImport>
                    <bannedImport>java.util.concurrent.**</bannedImport>
                    <bannedImport>java.util.HashMap</bannedImport>
                    <bannedImport>java.util.HashSet</bannedImport>
                    <bannedImport>java.util.Random</bannedImport>
                    <bannedImport>java.util.random.**</bannedImport>
                    <bannedImport>java.util.UUID</bannedImport>
                    <bannedImport>org.slf4j.**</bannedImport>
                  </bannedImports>
                </RestrictImports>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

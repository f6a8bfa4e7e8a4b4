<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.holdfast</groupId>
    <artifactId>protocols</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>redis-port</artifactId>
  <name>Holdfast: redis-port</name>
  <description>Lets Redis lock clients use Holdfast: a deterministic keyspace with scripts, and a server for the Redis protocol.</description>

  <dependencies>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-redis</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>de.thetaphi</groupId>
        <artifactId>forbiddenapis</artifactId>
        <executions>
          <execution>
            <id>replicated-calls</id>
            <configuration>
              <!-- LuaInterpreter looks tokens up by identity, and never iterates over them. -->
              <signaturesWithSeveritySuppress combine.children="append">
                <signature>java.util.IdentityHashMap#&lt;init&gt;(**)</signature>
              </signaturesWithSeveritySuppress>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

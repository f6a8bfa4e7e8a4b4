<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- It has no parent, like an application. The script check passes the repository, the group and the versions. -->
  <groupId>com.example</groupId>
  <artifactId>take-locks</artifactId>
  <version>0</version>

  <repositories>
    <repository>
      <id>release</id>
      <url>${holdfast.repository}</url>
    </repository>
  </repositories>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>${holdfast.group}</groupId>
        <artifactId>holdfast-bom</artifactId>
        <version>${holdfast.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>${holdfast.group}</groupId>
      <artifactId>lock-client</artifactId>
    </dependency>
    <dependency>
      <groupId>${holdfast.group}</groupId>
      <artifactId>lock-testing</artifactId>
    </dependency>
    <dependency>
      <groupId>${holdfast.group}</groupId>
      <artifactId>holdfast-shedlock</artifactId>
    </dependency>
    <dependency>
      <groupId>${holdfast.group}</groupId>
      <artifactId>holdfast-spring-boot-starter</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-autoconfigure</artifactId>
      <version>${spring-boot.version}</version>
    </dependency>
    <dependency>
      <groupId>net.javacrumbs.shedlock</groupId>
      <artifactId>shedlock-core</artifactId>
      <version>${shedlock.version}</version>
    </dependency>
  </dependencies>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<!-- What tests log, in every module that does not name a file of its own (property test.logging). -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- The steps and the output of real programs. -->
  <logger name="io.holdfast.acceptance.programs" level="INFO"/>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>

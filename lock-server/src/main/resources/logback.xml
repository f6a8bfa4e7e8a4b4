<?xml version="1.0" encoding="UTF-8"?>
<!-- One line for each event that an operator needs. To see more: -Dlogback.configurationFile=FILE -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="text" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %msg%n%ex{short}%nopex</pattern>
    </encoder>
  </appender>
  <appender name="json" class="ch.qos.logback.core.ConsoleAppender">
    <encoder class="ch.qos.logback.classic.encoder.JsonEncoder">
      <withFormattedMessage>true</withFormattedMessage>
      <withMessage>false</withMessage>
      <withArguments>false</withArguments>
      <withSequenceNumber>false</withSequenceNumber>
      <withNanoseconds>false</withNanoseconds>
      <withContext>false</withContext>
      <withMDC>false</withMDC>
    </encoder>
  </appender>
  <logger name="io.holdfast" level="INFO"/>
  <!-- Ratis tells of each heartbeat that fails while a peer is away; what matters of that, we say. -->
  <logger name="org.apache.ratis" level="ERROR"/>
  <!-- Of errors it tells only that it takes no entries yet, or no more, when it is starting or closing. -->
  <logger name="org.apache.ratis.server.RaftServer$Division" level="OFF"/>
  <!-- Connections that break are ordinary events. -->
  <logger name="io.netty" level="ERROR"/>
  <root level="WARN">
    <!-- The option log-format of 'holdfast server' sets this property. -->
    <appender-ref ref="${holdfast.log.format:-text}"/>
  </root>
</configuration>

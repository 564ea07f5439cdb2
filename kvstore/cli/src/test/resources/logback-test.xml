<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0}: %msg%n%ex</pattern>
    </encoder>
  </appender>
  <logger name="io.balsa.kv.server" level="info"/>
  <logger name="StatusBoard" level="info"/>
  <root level="warn">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>

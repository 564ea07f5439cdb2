<!-- The examples speak on stdout; libraries speak up on stderr, and only when something is wrong. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} - %msg%n</pattern>
    </encoder>
  </appender>
  <root level="${balsa.examples.log:-ERROR}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>

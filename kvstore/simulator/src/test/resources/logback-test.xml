<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <!-- Faults make the members log all the time. A failed seed is replayed with its log. -->
  <root level="off"/>
</configuration>

<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>understudy, HTTP port</short>
  <description>The status page, the metrics and the checks of a load balancer.</description>
  <port protocol="tcp" port="7780"/>
</service>

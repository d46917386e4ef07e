<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>understudy</short>
  <description>Between the nodes of a cluster: heartbeats, orders and "ha join".</description>
  <port protocol="udp" port="10000-10007"/>
  <port protocol="tcp" port="7717"/>
  <port protocol="tcp" port="7718"/>
  <protocol value="igmp"/>
</service>

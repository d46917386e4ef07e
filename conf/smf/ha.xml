<?xml version="1.0"?>
<!DOCTYPE service_bundle SYSTEM "/usr/share/lib/xml/dtd/service_bundle.dtd.1">
<!-- understudy under SMF of illumos: svccfg import this file, then svcadm enable ha -->
<service_bundle type="manifest" name="understudy">
  <service name="site/ha" type="service" version="1">
    <create_default_instance enabled="false"/>
    <single_instance/>
    <dependency name="system" grouping="require_all" restart_on="none" type="service">
      <service_fmri value="svc:/milestone/multi-user"/>
    </dependency>
    <!-- Started before it, and stopped after it: the last copy of a stop needs ssh. -->
    <dependency name="servers" grouping="optional_all" restart_on="none" type="service">
      <service_fmri value="svc:/network/ssh"/>
      <service_fmri value="svc:/network/iscsi/target"/>
    </dependency>
    <exec_method type="method" name="start" exec="/opt/understudy/conf/smf/method start"
      timeout_seconds="120"/>
    <exec_method type="method" name="refresh" exec="/opt/understudy/conf/smf/method start"
      timeout_seconds="120"/>
    <exec_method type="method" name="stop" exec="/opt/understudy/conf/smf/method stop"
      timeout_seconds="3600"/>
    <!-- Else SMF would kill the services and the guard whenever the daemon ends. -->
    <property_group name="startd" type="framework">
      <propval name="duration" type="astring" value="transient"/>
    </property_group>
  </service>
</service_bundle>

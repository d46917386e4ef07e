/** The configuration that an operator would write: two networks, and a web server as a service. */

export const clusterConf = `[cluster]
nodes = node1 node2
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1
`;

export const serviceConf = `[DEFAULT]
nodes = node1 node2
class = address
[app#1]
script = /usr/local/bin/web
start = yes
stop = yes
check = yes
`;

/** A web server of one word, in the shape of an init script. */
export const launcher = `#!/bin/sh
case $1 in
start)
	setsid perl -MIO::Socket::INET -e '
		my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 50, ReuseAddr => 1) or die;
		while (1) { my $client = $server->accept or next; print $client "web\\n"; close $client }
	' >/dev/null 2>&1 &
	echo $! >/run/web.pid
	;;
stop)
	[ ! -e /run/web.pid ] || kill "$(cat /run/web.pid)"
	rm -f /run/web.pid
	;;
status)
	[ -e /run/web.pid ] || exit 3
	kill -0 "$(cat /run/web.pid)" || exit 3
	;;
esac
`;

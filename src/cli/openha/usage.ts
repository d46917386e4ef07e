/** The usage text for the OpenHA-compatible commands. It is not a copy of OpenHA's own text. */

export const openhaUsage = `\
service -s               show each service's state on both nodes; -c: as a table
service -i NAME          show this node's role and the state on both nodes
service -A NAME ACTION   act on this node; without NAME: on all services
                         start stop freeze-stop freeze-start unfreeze
                         force-stop force-start (set the state, run no script)
service -a NAME SCRIPT PRIMARY SECONDARY CHECK    add to the services file
service -r NAME          remove from the services file
hb -s                    show the heartbeat links, with senders and receivers
hb -a -n NODE -t net|unicast|disk|dio -i IFACE -d ADDR -p PORT -T TIMEOUT
hb -r -n NODE -t TYPE -i IFACE -d ADDR -p PORT    edit the monitor file
openha status|ps|kill|service|hb
More: docs/reference/openha.md
`;

#!/bin/bash
# A process of a service that may be suspended. A frozen process keeps its locks, so a lock can not
# tell whether it runs. This one looks every 10 ms whose turn it is: each start writes the name of
# its node to TURN. If it ever runs in the turn of another node, it notes that in LOG.
# Arguments: NODE TURN LOG
exec 8<> <(:)
while read -r turn <"$2" && [ "$turn" = "$1" ]; do read -r -t 0.01 -u 8; done
read -r now _ </proc/uptime
echo "$now $1 conflict" >>"$3"
exec sleep infinity

#!/bin/bash
# A process of a service that may be suspended. A frozen process keeps its locks, so a lock cannot
# tell whether it runs. This one checks every 10 ms whose turn it is: each start writes the name of
# its node to TURN. If it runs in the turn of another node, it notes that once in LOG. For as long
# as that lasts, it also appends to TURN.overlaps, which test/chaos/overlaps.ts reads.
# Arguments: NODE TURN LOG
exec 8<> <(:)
from=
while :; do
  if read -r turn <"$2" && [ "$turn" = "$1" ]; then
    from=
  else
    read -r now _ </proc/uptime
    echo "$1 ${from:-$now} $now" >>"$2.overlaps"
    [ -n "$from" ] || echo "$now $1 conflict" >>"$3"
    from=${from:-$now}
  fi
  read -r -t 0.01 -u 8
done

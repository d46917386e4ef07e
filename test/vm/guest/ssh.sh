#!/bin/sh
# ssh over one lasting connection: a new one takes seconds here, and may miss its timeout.
# While /run/broken exists, each command gets only the first megabyte of its input.
while [ "$1" != -- ]; do shift; done
[ $# -gt 2 ] || exit 0
set -- -o BatchMode=yes -o ControlMaster=auto -o ControlPersist=yes -S /run/ssh.%r "$@"
[ -e /run/broken ] || exec /usr/bin/ssh "$@"
head -c 1M | /usr/bin/ssh "$@"

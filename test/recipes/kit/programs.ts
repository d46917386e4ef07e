/**
 * Programs that a node of the harness lacks. `systemctl` knows the unit of understudy; other
 * units exist, and do not run. `apt` finds the packages installed (scripts/lib/packages.mjs).
 * `ipmitool` first asks a controller for its ciphers, which the simulated one does not answer.
 */

const path = '/run/programs';

const systemctl = (logs: string): string => `#!/bin/sh
enabled=/etc/systemd/system/multi-user.target.wants/ha.service
start() {
  setsid ha daemon >>${logs}/daemon.log 2>&1 </dev/null &
  timeout 60 sh -c 'until [ -S /run/ha/ha.sock ]; do sleep 0.1; done'
}
verb=$1; shift
[ "$1" != --now ] || { now=yes; shift; }
case "$verb $*" in
boot*) [ ! -e $enabled ] || start ;;
"enable ha") mkdir -p \${enabled%/*}; touch $enabled; [ -z "$now" ] || start ;;
"start ha") start ;;
"stop ha") ha daemon stop ;;
"disable "*|"stop "*)
  for unit; do
    ls /lib/systemd/system/$unit.service >/dev/null || exit 5
  done ;;
*) echo "systemctl $verb $*: not known to the tests" >&2; exit 1 ;;
esac
`;

const apt = `#!/bin/sh
[ "$1" = install ] || exit 1
shift
dpkg-query -W "$@" >/dev/null
`;

export const programs = {
  path,
  /** Lines for a shell of the node. */
  install: (logs: string): readonly string[] => [
    `mkdir ${path}`,
    `cat >${path}/systemctl <<'END_OF_PROGRAM'\n${systemctl(logs)}END_OF_PROGRAM`,
    `cat >${path}/apt <<'END_OF_PROGRAM'\n${apt}END_OF_PROGRAM`,
    `chmod 755 ${path}/*`,
    'if [ -e /usr/bin/ipmitool ]; then',
    `cp /usr/bin/ipmitool ${path}/ipmitool-itself`,
    `printf '#!/bin/sh\\nexec ${path}/ipmitool-itself -C 3 "$@"\\n' >${path}/ipmitool`,
    `chmod 755 ${path}/ipmitool`,
    `mount --bind ${path}/ipmitool /usr/bin/ipmitool`,
    'fi',
  ],
};

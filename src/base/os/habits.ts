/**
 * Where ha lives on each system, and what an operator types there. Like `platform.ts` it loads
 * nothing, because each call of `ha` needs it.
 */

interface Habits {
  /** The defaults of `--conf`, `--state` and `--run`. */
  readonly folders: {readonly conf: string; readonly state: string; readonly run: string};
  /** Starts the daemon, now and at each boot. */
  readonly enable: string;
  readonly start: string;
  /** Kills only the daemon, which the service manager then starts again. Null if it can not. */
  readonly replace: string | null;
  /** Shows the last lines of the system's log. */
  readonly log: string;
  /** Ends the kernel, for a drill. */
  readonly panic: string;
  /** Removes Windows line ends from a file. */
  unixLines(path: string): string;
}

const throughCopy = (path: string): string =>
  `tr -d '\\r' <${path} >${path}.lf && cat ${path}.lf >${path} && rm ${path}.lf`;

const linux: Habits = {
  folders: {conf: '/etc/ha', state: '/var/lib/ha', run: '/run/ha'},
  enable: 'systemctl enable --now ha',
  start: 'systemctl start ha',
  replace: 'systemctl kill --kill-who=main --signal=KILL ha',
  log: 'journalctl -u ha -n 50',
  panic: 'echo c >/proc/sysrq-trigger',
  unixLines: (path) => `sed -i 's/\\r$//' ${path}`,
};

const freebsd: Habits = {
  folders: {conf: '/usr/local/etc/ha', state: '/var/db/ha', run: '/var/run/ha'},
  enable: 'sysrc ha_enable=YES && service ha start',
  start: 'service ha start',
  replace: null,
  log: 'tail /var/log/messages',
  panic: 'sysctl debug.kdb.panic=1',
  unixLines: throughCopy,
};

const illumos: Habits = {
  folders: {...linux.folders, run: '/var/run/ha'},
  enable: 'svcadm enable -s ha',
  // For SMF the service stays online when its daemon has ended.
  start: 'svcadm enable -s ha && svcadm refresh ha',
  replace: 'kill -KILL $(head -n 1 /var/run/ha/daemon.pid)',
  log: 'tail /var/svc/log/site-ha:default.log',
  panic: 'reboot -dq',
  unixLines: throughCopy,
};

/** `platform` is a value of `process.platform`. */
export function habitsOf(platform: string): Habits {
  if (platform === 'freebsd') return freebsd;
  return platform === 'sunos' ? illumos : linux;
}

/** Returns the command that starts the daemon, now and at each boot. */
export function enableDaemon(platform: string): string {
  if (platform === 'sunos') return 'ha daemon';
  return platform === 'freebsd'
    ? 'sysrc ha_enable=YES && service ha start'
    : 'systemctl enable --now ha';
}

/**
 * The ssh options for copying data to another node. With them, ssh never prompts for a password,
 * refuses unknown hosts, and detects a dead connection. All other settings come from this host's
 * ssh configuration.
 */
export const remoteOptions = [
  '-o',
  'BatchMode=yes',
  '-o',
  'ConnectTimeout=10',
  '-o',
  'ServerAliveInterval=30',
] as const;

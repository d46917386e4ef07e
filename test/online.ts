/**
 * Tests run in a network namespace without a route (scripts/lib/isolation.mjs). Only package
 * managers leave it, to download the systems and programs that a test needs.
 */

/** Returns the command line that runs `argv` in the machine's own network. */
export function online(argv: readonly string[]): [string, ...string[]] {
  const namespace = process.env['HA_TEST_ONLINE'];
  return namespace === undefined ? ['env', ...argv] : ['nsenter', `--net=${namespace}`, ...argv];
}

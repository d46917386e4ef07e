/**
 * How long the demo waits for a daemon, a command or a step. The demo does not measure speed, so
 * this limit only ends a demo that hangs. It is longer than the timeout of the demo's service.
 */
export const hangMs = 120_000;

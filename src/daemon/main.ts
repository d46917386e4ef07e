/**
 * The daemon's entry point. Node.js opens a debugger on SIGUSR1 unless the signal has a handler. So
 * the handlers are set BEFORE anything else is loaded.
 */

for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) process.on(signal, () => undefined);

(await import('../base/os/process-name.ts')).nameProcess('ha-daemon');
const {urgency} = await import('../base/os/urgency.ts');
const {boot, reader} = await urgency.hurryDaemon(async () => {
  const {parseOptions} = await import('./process/options.ts');
  const {sendStartupNotice} = await import('../guard/io/startup-notice.ts');
  const {platform} = await import('../base/os/platform.ts');
  const options = parseOptions(process.argv.slice(2), {env: process.env, platform});
  if (options.ok) sendStartupNotice(options.value.run);
  // The child loads its code while we load ours. It reads nothing before we hold the lock.
  const {startReader} = await import('./files/reader.ts');
  return {reader: startReader({priority: 'urgent'}), ...(await import('./boot.ts'))};
});
// Node.js writes its cache of compiled code only at a normal exit. Write it now, so that the start
// after a power loss can use it too.
process.getBuiltinModule('node:module').flushCompileCache();
await boot(reader).catch((error: unknown) => {
  // Startup failed halfway, before the daemon managed any service. Exit, so that systemd restarts
  // it.
  process.stderr.write(`ha daemon: ${error instanceof Error ? error.stack : String(error)}\n`);
  process.exit(1);
});

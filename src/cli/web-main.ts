/** Runs the commands of the daemon's HTTP port, and makes its certificate. It starts on demand. */

import {platform} from '../base/os/platform.ts';
import type {WebJob} from '../daemon/beside/web-process.ts';
import {serveErrands} from '../operator/control/io/errands.ts';
import {tlsTexts} from '../operator/web/io/tls-source.ts';
import {program} from './command-table/run-command.ts';
import type {Output, World} from './terminal/process-context.ts';
import {answererIn} from './verbs/web.ts';

process.title = 'ha-web-orders';

/** Each command gets outputs of its own. */
const output: Output = {write: () => undefined, isTerminal: false, columns: 100, rows: 0};

const world: World = {
  programName: 'ha',
  args: [],
  env: {},
  platform,
  stdout: output,
  stderr: output,
  canAsk: false,
  ask: () => Promise.resolve(null),
  runAtTerminal: () => Promise.resolve('there is no terminal'),
  onKey: () => () => undefined,
  onInterrupt: () => () => undefined,
  actor: () => Promise.resolve('ha web'),
  wallMs: () => Date.now(),
};

serveErrands((job: WebJob, say) =>
  'tls' in job ? tlsTexts(job.tls, say) : answererIn(world, job.paths, program).answer(job.command),
);

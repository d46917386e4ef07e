/** Sends alerts for the daemon, and searches the journals for moves. It starts on demand. */

import type {AlertConfig} from '../../../config/options/alert.ts';
import {call} from '../../control/io/client.ts';
import {serveErrands} from '../../control/io/errands.ts';
import {controlSocketPath} from '../../control/paths.ts';
import {movesIn} from '../find-moves.ts';
import type {Message} from '../message.ts';
import {DaemonQuestions} from './daemon-questions.ts';

process.title = 'ha-alerts';

export type AlertJob =
  | {readonly alert: AlertConfig; readonly message: Message; readonly sequence: number}
  | {readonly run: string; readonly peers: readonly string[]; readonly limit: number};

serveErrands(async (job: AlertJob) => {
  if ('alert' in job) {
    const {deliver} = await import('./deliver.ts');
    return deliver(job.alert, job.message, job.sequence);
  }
  const socketPath = controlSocketPath(job.run);
  const daemon = new DaemonQuestions((options) => call({...options, socketPath}));
  const nodes = [null, ...job.peers];
  return movesIn(await Promise.all(nodes.map((node) => daemon.journal(node, job.limit))));
});

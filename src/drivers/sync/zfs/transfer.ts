/**
 * Connects `zfs send` on this host with `zfs receive` on the other one. If the bandwidth is
 * limited, mbuffer runs between them.
 */

import {receiveCommand, sendCommand, type Transfer} from '../../../zfs/commands.ts';
import {complaintsOf, sendProgress} from '../../../zfs/send-progress.ts';
import {faultOfTransfer, type TransferFault} from '../../../zfs/transfer-faults.ts';
import type {RunResult} from '../../host/run.ts';
import {sentence} from '../../outcome.ts';
import {runJoined, slowStage, type Stage} from '../joined.ts';
import {nameOf, type Place} from '../place.ts';
import type {CopyJob} from './job.ts';

/** Sends one dataset. Returns null if the receiver has everything. */
export async function transfer(
  job: CopyJob,
  place: Place,
  what: Transfer,
): Promise<TransferFault | null> {
  const stages: readonly Stage[] = [
    {name: 'zfs receive', place, argv: receiveCommand(what)},
    ...slowStage(job.resource.bandwidth),
    {name: 'zfs send', place: null, argv: sendCommand(what)},
  ];
  const progress = sendProgress();
  const results = await runJoined(job, stages, (text) => {
    const news = progress(text);
    if (news !== null) job.tell?.(news);
  });
  const ended = results.map((result, index) => ({result, name: stages[index]!.name}));
  if (ended.length === stages.length && results.every(isDone)) return null;
  const silent = ended.find(({result}) => !['exited', 'signalled'].includes(result.kind));
  if (silent !== undefined) {
    const {name: program, result} = silent;
    const {deadlineMs} = job.context;
    return {kind: 'broken', text: sentence({program, result, deadlineMs})};
  }
  const [receiver = '', ...others] = results.map(({stderr}) => complaintsOf(stderr));
  // Normally, `zfs receive -o` sets the property that marks the dataset as a replica. An older
  // version of `ha dr serve` on the receiver refuses the options -o and -x. In that case, repeat
  // the transfer without these options. The property is then set after the transfer.
  if (what.mark !== null && /^ha: refused: receive -[ox] /m.test(receiver)) {
    return transfer(job, place, {...what, mark: null});
  }
  const sender = others.at(-1) ?? '';
  return faultOfTransfer({...what, node: nameOf(job.host, place), receiver, sender});
}

const isDone = ({kind, code}: RunResult): boolean => kind === 'exited' && code === 0;

/**
 * Connects `zfs send` on this host with `zfs receive` on the other one. If the bandwidth is
 * limited, mbuffer runs between them.
 */

import {receiveCommand, sendCommand, type Transfer} from './rules/commands.ts';
import {complaintsOf, sendProgress} from './rules/send-progress.ts';
import {faultOfTransfer, type TransferFault} from './rules/transfer-faults.ts';
import type {RunResult} from '../../../base/host/run.ts';
import {sentence} from '../../kit/outcome.ts';
import {runJoined, slowStage, type Stage} from '../joined.ts';
import {callAt, nameOf, type Place} from '../place.ts';
import type {CopyJob} from './job.ts';

/** Sends one dataset. Returns null if the receiver has everything. */
export async function transfer(
  job: CopyJob,
  place: Place,
  what: Transfer,
): Promise<TransferFault | null> {
  const astray = await strayToken(job, place, what);
  if (astray !== null) return astray;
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
    return {kind: 'broken', text: sentence(program, result)};
  }
  const [receiver = '', ...others] = results.map(({stderr}) => complaintsOf(stderr));
  const isRefused = /^ha: refused: receive -[ox] /m.test(receiver);
  // Release 0.2 refuses `-x encryption`. A stream without properties inherits the encryption too.
  // The properties follow with the next transfer.
  if (isRefused && what.target === 'inherits') {
    return transfer(job, place, {...what, form: 'bare', target: 'encrypted'});
  }
  // Normally, `zfs receive -o` sets the property that marks the dataset as a replica. An older
  // version of `ha dr serve` on the receiver refuses the options -o and -x. In that case, repeat
  // the transfer without these options. The property is then set after the transfer.
  if (isRefused && what.mark !== null) {
    return transfer(job, place, {...what, mark: null});
  }
  const sender = others.at(-1) ?? '';
  return faultOfTransfer({...what, node: nameOf(job.host, place), receiver, sender});
}

/**
 * A token comes from the receiver, and could name any snapshot of this host, also an encrypted one.
 * A dry run shows what ZFS would send for it.
 */
async function strayToken(
  job: CopyJob,
  place: Place,
  what: Transfer,
): Promise<TransferFault | null> {
  if (what.step.type !== 'resume') return null;
  const argv = ['zfs', 'send', '-n', ...sendCommand(what).slice(2)];
  const result = await callAt(job, null, {argv, action: 'status'});
  const node = nameOf(job.host, place);
  if (!isDone(result)) return faultOfTransfer({...what, node, receiver: '', sender: result.stderr});
  // The token's own content is printed first, and could imitate such a line.
  const lines = result.stdout.matchAll(/^(?:full|incremental\t[^\t\n]+)\t([^\t\n@]+)@/gm);
  if ([...lines].at(-1)?.[1] === what.from) return null;
  return {
    kind: 'strangers',
    text:
      `the interrupted transfer is not one of ${what.from}; to discard it, run ` +
      `"zfs receive -A ${what.to}" on ${node}`,
  };
}

const isDone = ({kind, code}: RunResult): boolean => kind === 'exited' && code === 0;

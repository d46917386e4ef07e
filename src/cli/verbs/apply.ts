/** `ha apply` puts the configuration files of this node in force on every node. */

import {readFile} from 'node:fs/promises';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {applyChange} from '../apply/apply-change.ts';
import {nodeFlag} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';

export async function apply(invocation: Invocation): Promise<number> {
  const {why, force, json} = invocation.flags;
  const node = nodeFlag(invocation);
  const error = force === true || node !== null ? null : await bucketRefusal(invocation);
  if (error === null)
    return applyChange(invocation, {what: typeof why === 'string' ? why : '', node});
  invocation.world.stderr.write(`ha: ${printable(error)}\n`);
  if (json === true) printJson(invocation.world, {result: 'refused', error});
  return exitCodes.unsafe;
}

async function bucketRefusal(invocation: Invocation): Promise<string | null> {
  const text = await readFile(`${invocation.paths.conf}/cluster.conf`, 'latin1').catch(() => '');
  if (!/bucket/i.test(text.replaceAll('\0', ''))) return null;
  const fault = await (await import('../config/bucket-check.ts')).newBucketFault(invocation);
  return (
    fault && `nothing was changed, because ${fault}. To apply it anyway, run: ha apply --force`
  );
}

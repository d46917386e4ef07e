/**
 * The commands that can be given from `ha monitor`. The user presses a key, types a name, sees the
 * result of `--dry-run`, and confirms.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {isName} from '../../base/common/ids.ts';
import type {Invocation, Verb} from '../command-line/invocation.ts';

interface KeyOrder {
  readonly verb: string;
  readonly subject: 'service' | 'node';
  /** True if the user is also asked for a reason and a time limit, as for a freeze. */
  readonly withReason: boolean;
  readonly load: () => Promise<Verb>;
}

const orders: Readonly<Record<string, KeyOrder>> = {
  s: {
    verb: 'switch',
    subject: 'service',
    withReason: false,
    load: async () => (await import('./change.ts')).switchOver,
  },
  f: {
    verb: 'freeze',
    subject: 'service',
    withReason: true,
    load: async () => (await import('./freeze.ts')).freeze,
  },
  u: {
    verb: 'unfreeze',
    subject: 'service',
    withReason: false,
    load: async () => (await import('./freeze.ts')).unfreeze,
  },
  d: {
    verb: 'drain',
    subject: 'node',
    withReason: true,
    load: async () => (await import('./node.ts')).drain,
  },
};

export const keyHelp = 's switch  f freeze  u unfreeze  d drain  q quit';

export function isOrderKey(key: string): boolean {
  return Object.hasOwn(orders, key);
}

/**
 * Asks for the name of the service or node, and runs the command. An empty answer returns to the
 * monitor.
 */
export async function giveOrder(invocation: Invocation, key: string): Promise<void> {
  const {world} = invocation;
  const {verb, subject, withReason, load} = orders[key]!;
  const name = (await world.ask(`${subject} to ${verb} (Enter: back): `))?.trim() ?? '';
  if (name === '') return;
  if (!isName(name)) {
    world.stderr.write(`ha: there is no ${subject} named "${name}"\n`);
  } else {
    const told = withReason ? await askReason(invocation) : {};
    // `ha monitor` may have been started with `--all` or `--node`, to select what it shows. Remove
    // these options, because they would also change what the chosen command acts on.
    const flags = {...invocation.flags, all: undefined, node: undefined, ...told};
    const command = {name: verb, examples: []};
    await previewAndDo({...invocation, command, operands: [name], flags}, await load());
  }
  await world.ask('Press Enter to go back: ');
}

async function askReason({world}: Invocation): Promise<Readonly<Record<string, string>>> {
  const why = (await world.ask('reason: '))?.trim() ?? '';
  const end = (await world.ask('duration, such as 2h (Enter: no time limit): '))?.trim() ?? '';
  return {...(why === '' ? {} : {why}), ...(end === '' ? {} : {for: end})};
}

async function previewAndDo(line: Invocation, verb: Verb): Promise<void> {
  const {world, flags} = line;
  const exit = await verb({...line, flags: {...flags, 'dry-run': true}});
  if (exit !== exitCodes.done) return;
  const answer = await world.ask('Type yes to do it: ');
  if (answer?.trim().toLowerCase() === 'yes') await verb(line);
  else world.stderr.write('Nothing was done.\n');
}

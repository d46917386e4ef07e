/** Converts the notify scripts to the commands that run when a node changes its role. */

import {inTurn, quotedWord} from '../commands.ts';
import type {Key} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {priorityOf} from './preference.ts';
import {accountOf, commandOf} from './scripts.ts';
import {blockOn, keysFor, named, type KeepalivedSource, type NodeView} from './view.ts';

/** Our key, the keyword of keepalived, and the state that `notify` is told. */
const roles = [
  ['post_start', 'notify_master', 'MASTER'],
  ['on_passive', 'notify_backup', 'BACKUP'],
  ['on_fault', 'notify_fault', 'FAULT'],
  ['on_shutdown', 'notify_stop', 'STOP'],
] as const;

export const notifyWords = ['notify', ...roles.map(([, word]) => word)];

const waitRemark =
  'keepalived did not wait for notify scripts. ha waits, and ends a script that is still running ' +
  'after 1m (on_timeout), or after 5m in a start or stop.';
const stopRemark =
  'on_passive (notify_backup) runs at the end of every stop. After a fault or at a shutdown ' +
  'keepalived ran only notify_fault or notify_stop; ha runs these after on_passive.';
const priorityRemark = 'The script of "notify" always gets the priority without any weights.';

export interface Notifies {
  readonly keys: readonly Key[];
  readonly remarks: readonly string[];
}

/** `blocks` are the vrrp_instance and vrrp_sync_group blocks of one service. */
export function notifiesOf(source: KeepalivedSource, blocks: readonly Statement[]): Notifies {
  const keys = roles.flatMap(([key, word, state]) =>
    keysFor(key, source.views, (view) => {
      const commands = blocks
        .flatMap((block) => blockOn(view, block) ?? [])
        .flatMap((block) => {
          const general = commandFor(source, view, named(block.body, 'notify'));
          return [
            ...commandFor(source, view, named(block.body, word)),
            ...general.map((command) => `${command} ${argumentsOf(block, state)}`),
          ];
        });
      return commands.length === 0 ? null : inTurn(commands);
    }),
  );
  const remarks = [
    ...(keys.length === 0 ? [] : [waitRemark]),
    ...(keys.some(([key]) => key.startsWith('on_passive')) ? [stopRemark] : []),
    ...(blocks.some(({body}) => named(body, 'notify').length > 0) ? [priorityRemark] : []),
  ];
  return {keys, remarks};
}

function argumentsOf(block: Statement, state: string): string {
  const name = quotedWord(block.words[1] ?? '');
  const isGroup = block.words[0] === 'vrrp_sync_group';
  return isGroup ? `GROUP ${name} ${state} 0` : `INSTANCE ${name} ${state} ${priorityOf(block)}`;
}

/** Returns the command of the first of these lines, which have the same keyword, or nothing. */
function commandFor(
  source: KeepalivedSource,
  view: NodeView,
  [first, ...more]: readonly Statement[],
): readonly string[] {
  const {notes, users} = source;
  const command = commandOf(source, first);
  if (first === undefined || command === null) return [];
  const [word, , ...own] = first.words;
  for (const one of more) {
    notes.missing(one, `${word}: keepalived ignores all but the first such line, and so does ha`);
  }
  const {user, group} = accountOf(source, view, own);
  if (user === null) return [command];
  if (!users.has(user)) {
    notes.missing(
      first,
      `${word}: the script runs as the user ${quotedWord(user)}, who is not in /etc/passwd. If ` +
        'that word is meant as an argument, keepalived never ran the script: correct the command',
    );
  }
  const way = `-u ${quotedWord(user)}${group === null ? '' : ` -g ${quotedWord(group)}`}`;
  return [`runuser ${way} -- ${command}`];
}

/** A shell sets limits, umask and folder. Each system has its own program for the user. */

import {err, ok} from '../common/result.ts';
import {singleQuoted} from '../common/shell-word.ts';
import type {RunningAs} from './parts/run-as.ts';

/** For each limit, the option of `ulimit`, and the size of its unit. */
type Limits = Readonly<Record<string, readonly [option: string, unit: number]>>;

export const commonLimits: Limits = {
  as: ['-v', 1_024],
  core: ['-c', 512],
  cpu: ['-t', 1],
  data: ['-d', 1_024],
  fsize: ['-f', 512],
  nofile: ['-n', 1],
  stack: ['-s', 1_024],
};

/** A command of the shell, and what it sets. */
export type Step = readonly [command: string, what: string];

/** The words of a shell that becomes the next program only if each step succeeds. */
export function inShell(steps: readonly Step[]): readonly string[] {
  if (steps.length === 0) return [];
  const lines = steps.map(([command, what]) => `${command} || no ${singleQuoted(what)}`);
  const refuse = String.raw`no() { printf '%s: cannot set %s\n' "$0" "$1" >&2; exit 125; }`;
  return ['sh', '-c', [refuse, ...lines, 'exec "$@"'].join('; '), 'ha-run-as'];
}

/** `become` gets the options `-u USER -g GROUP -G GROUPS`, which both systems understand. */
export function shellRunningAs(
  known: Limits,
  become: (options: readonly string[]) => readonly string[],
): RunningAs {
  return {
    async wordsBefore({user, group, cwd, umask, limits}, askIds) {
      const steps: Step[] = umask === null ? [] : [[`umask 0${umask.toString(8)}`, 'the umask']];
      for (const [name, value] of limits) {
        const how = known[name];
        if (how === undefined) return err(`this system has no limit_${name}`);
        steps.push([`ulimit ${how[0]} ${Math.floor(value / how[1])}`, `limit_${name}`]);
      }
      // The folder comes last, because a change of the user may leave it.
      const folder: Step[] =
        cwd === null ? [] : [[`cd ${singleQuoted(cwd)}`, `the directory ${cwd}`]];
      if (user === null && group === null) return ok(inShell([...steps, ...folder]));
      const own = user === null ? ok([]) : await askIds('-G', user);
      if (!own.ok) return own;
      // Before version 15, FreeBSD takes the first of the list as the effective group.
      const groups = [...(group === null ? [] : [group]), ...own.value];
      const options = [...(user === null ? [] : ['-u', user]), '-g', groups[0]!];
      const change = become([...options, '-G', groups.join(',')]);
      return ok([...inShell(steps), ...change, ...inShell(folder)]);
    },
    complaint: /^(?:\S*\/)?(?:ha-run-as|chroot): /,
  };
}

/**
 * Warnings for suggested commands that can destroy data if the operator's assumptions are wrong.
 * The warning is always printed before the command. It says what must be true, and how to check
 * that.
 */

type Condition = (words: {readonly service: string; readonly node: string}) => string;

const conditions: readonly (readonly [RegExp, Condition])[] = [
  [
    /^ha confirm-dead (?<node>\S+)/,
    ({node}) =>
      `Run the next command only if ${node} is powered off. Check that at its console, its ` +
      `management port or its power button, because a service that still runs on ${node} would ` +
      `then run on two nodes (split brain). ` +
      `If ${node} is powered on, repair its network, or run "service ha restart" there if its ` +
      `daemon has died or hangs.`,
  ],
  [
    /^ha takeover (?<service>\S+) --yes/,
    ({service}) =>
      `Run the next command only if ${service} is not running on any other node. ` +
      `Check the other nodes for processes and mounts of ${service}. ` +
      `If ${service} is still running anywhere, it will run on two nodes (split brain).`,
  ],
  [
    /^ha clear (?<service>\S+) --confirm-stopped/,
    ({service}) =>
      `Run the next command only if no part of ${service} runs on the node where the stop ` +
      `failed. On that node, look for processes, mounts and addresses of ${service}.`,
  ],
  [
    /^ha start (?<service>\S+) --force/,
    ({service}) =>
      `Run the next command only if ${service} is not running anywhere else, and no node with ` +
      'all the data can come back. The command picks the reachable node with the newest data, ' +
      'shows what may be lost, and asks for confirmation.',
  ],
  [
    /^ha apply(?: --node (?<node>\S+))? --force/,
    () =>
      'Run the next command only if "ha config diff" shows nothing that you want to keep on the ' +
      'other nodes. It overwrites their files.',
  ],
  [
    /^ha fence (?<node>\S+) --yes/,
    ({node}) => `The next command powers ${node} off, which kills everything that runs there.`,
  ],
];

/** Returns the warning to print before a suggested command, or null if the command is harmless. */
export function conditionOf(command: string): string | null {
  for (const [pattern, condition] of conditions) {
    const groups = pattern.exec(command)?.groups;
    if (groups === undefined) continue;
    return condition({service: groups['service'] ?? '', node: groups['node'] ?? ''});
  }
  return null;
}

/** What a screen says before a suggested command: its warning, what `--rid` does, and its harm. */
export function remarkOn(command: string, harm: string | null): string | null {
  const [, verb, rids] = /^ha (start|stop|restart) \S+ --rid (\S+)/.exec(command) ?? [];
  const part =
    rids === undefined ? null : `The next command ${verb}s only ${rids}, not the whole service.`;
  const said = [conditionOf(command) ?? part ?? [], harm ?? []].flat();
  return said.length === 0 ? null : said.join(' ');
}

/** A person who reads a command on the screen, and types it. */

import type {CommandResult} from '../harness/command.ts';
import type {ClusterNode} from '../harness/node.ts';
import {intended, unseen} from '../harness/session.ts';
import {waitFor} from '../harness/wait-for.ts';
import {askStatus} from './status.ts';

export const type = (node: ClusterNode, line: string, input = ''): Promise<CommandResult> =>
  node.exec(['sh', '-c', `PATH=/run/bin:$PATH; ${line}`], {
    deadlineMs: 180_000,
    input,
    isTyped: true,
  });

/** Runs a command that is meant to fail. `why` explains the failure to the reader of a play. */
export const failing = (why: string, node: ClusterNode, line: string): Promise<CommandResult> =>
  intended(why, () => type(node, line));

/** Both streams, without the line breaks inside a hint. */
export const screenOf = ({stdout, stderr}: CommandResult): string =>
  `${stdout}${stderr}`.replaceAll(/\n {4}(?=\S)/g, ' ');

/** Types a line that must succeed, and returns the screen. */
export async function done(node: ClusterNode, line: string, input = ''): Promise<string> {
  const result = await type(node, line, input);
  if (result.code === 0) return screenOf(result);
  throw new Error(`${node.name}: ${line}: exit ${result.code}: ${screenOf(result)}`);
}

/** What the screen has of that form. It fails if there is nothing. */
export function readAll(screen: string, form: RegExp): readonly string[] {
  const found = [...screen.matchAll(new RegExp(form, 'g'))].map(([text]) => text);
  if (found.length === 0) throw new Error(`the screen lacks ${form.source}:\n${screen}`);
  return [...new Set(found)];
}

export const read = (screen: string, form: RegExp): string => readAll(screen, form)[0]!;

export async function write(node: ClusterNode, path: string, text: string): Promise<void> {
  const mode = text.startsWith('#!') ? 755 : 644;
  const line = `mkdir -p "$(dirname ${path})" && cat >${path} && chmod ${mode} ${path}`;
  await unseen(() => done(node, line, text));
}

/** Waits until `asked` shows the service in these states, by node. */
export async function untilStates(
  asked: ClusterNode,
  service: string,
  states: Readonly<Record<string, string>>,
): Promise<void> {
  const wanted = Object.entries(states).map(([node, state]) => `${state} on ${node}`);
  await waitFor(`${asked.name} shows ${service} as ${wanted.join(' and ')}`, async () => {
    const status = await askStatus(asked);
    for (const [node, state] of Object.entries(states)) {
      const seen = status.stateOf(service, node);
      if (seen !== state) throw new Error(`it is ${seen} on ${node}`);
    }
    return true;
  });
}

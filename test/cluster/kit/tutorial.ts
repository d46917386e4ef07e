/** The blocks of docs/install.md, and what its reader waits for. */

import {blocksOf, page} from '../../docs/pages.ts';
import type {ClusterNode} from '../harness/node.ts';
import {waitFor} from '../harness/wait-for.ts';
import {Terminal} from './terminal.ts';

const blocks = blocksOf(page('docs/install.md').text);
/** The lease of the default profile is long, and the machine may be slow. */
export const takeoverMs = 150_000;

export function block(words: string): string {
  const found = blocks.find((text) => text.includes(words));
  if (found === undefined) throw new Error(`expected a block with "${words}" in the tutorial`);
  return found;
}

/** The command of a block, typed at a terminal, and the answers that stand below it. */
export async function play(node: ClusterNode, words: string): Promise<Terminal> {
  const [line = '', ...dialogue] = block(words).trimEnd().split('\n');
  const terminal = await Terminal.type(node, line.replace(/^\$ /, ''));
  for (const one of dialogue) {
    const [, question = '', answer = ''] = /^(.*?\]:) ?(.*)$/.exec(one) ?? [];
    await terminal.answers(question, answer);
  }
  return terminal;
}

export function untilAnswer(
  client: ClusterNode,
  name: string,
  deadlineMs?: number,
): Promise<boolean> {
  const ask = ['sh', '-c', `${block('curl http').trim()} --max-time 1`];
  const look = async (): Promise<boolean> => (await client.exec(ask)).stdout === `${name}\n`;
  return waitFor(`the web server of ${name} answers`, look, deadlineMs);
}

async function status(node: ClusterNode): Promise<string> {
  return (await node.exec(['ha', 'status'])).stdout;
}

export function untilStatus(
  node: ClusterNode,
  pattern: RegExp,
  deadlineMs?: number,
): Promise<boolean> {
  const look = async (): Promise<boolean> => {
    const text = await status(node);
    if (!pattern.test(text)) throw new Error(text);
    return true;
  };
  return waitFor(`${node.name} shows ${String(pattern)}`, look, deadlineMs);
}

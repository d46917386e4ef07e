/** Fetches generations, and the contents of their files, from the node that has them. */

import {sumsMax, type ApplyRequest} from '../../operator/control/apply-types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {areGenerations, filesOf, headOf, type Generation, type History} from '../files/history.ts';
import {digestOf, foldersAbove, isFolder, sumOf, sumsIn, type Contents} from '../files/marks.ts';
import type {ApplyPorts} from '../files/ports.ts';
import {askPeer} from '../peers/ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';

/** A history that a node is to take. */
export interface Offer {
  readonly history: History;
  /**
   * The id of the generation from which the author began to edit. Null outside of `ha apply`, where
   * a node only catches up.
   */
  readonly basis: string | null;
}

export interface OfferAnswer {
  /** True if `generations` follow those of the asking node. Otherwise they replace them. */
  readonly follows: boolean;
  readonly generations: readonly Generation[];
  readonly basis: string | null;
}

const askMs = 15_000;
/** So much content fits into one line of an answer, in base64. */
const answerBytesMax = 1_024 * 1_024;

export function answerOffer({history, basis}: Offer, after: string | null): OfferAnswer {
  const at = history.generations.findIndex(({id}) => id === after);
  return {follows: at >= 0, generations: history.generations.slice(at + 1), basis};
}

/** Returns as many of the contents as fit into one answer. */
export function answerContents(sums: readonly string[], stores: readonly Contents[]): string[] {
  const answer: string[] = [];
  let bytes = 0;
  for (const sum of sums) {
    const content = stores.find((store) => store.has(sum))?.get(sum);
    if (content === undefined) continue;
    bytes += content.length;
    if (bytes > answerBytesMax) break;
    answer.push(content.toString('base64'));
  }
  return answer;
}

async function ask(ports: ApplyPorts, node: NodeName, question: ApplyRequest): Promise<unknown> {
  const {exit, text, data} = await askPeer(ports, node, question, {deadline: Deadline.in(askMs)});
  if (exit !== exitCodes.done) throw new Error(text);
  return data;
}

/** Fetches only what `own` lacks. Rejects if the node does not answer, or sends nonsense. */
export async function fetchOffer(
  ports: ApplyPorts,
  {node, change}: {readonly node: NodeName; readonly change: string | null},
  own: History,
): Promise<Offer> {
  const question = {op: 'files-history', change, after: headOf(own)?.id ?? null} as const;
  const answer = (await ask(ports, node, question)) as OfferAnswer;
  const malformed = new Error(`${node} sent a malformed list of files`);
  if (!areGenerations(answer.generations)) throw malformed;
  const generations = [...(answer.follows ? own.generations : []), ...answer.generations];
  const files = filesOf(generations);
  const isTree = [...files.keys()].flatMap(foldersAbove).every((one) => isFolder(files.get(one)));
  if (!isTree || digestOf(files) !== generations.at(-1)?.digest) throw malformed;
  const sums = sumsIn(answer.generations.flatMap(({changes}) => changes));
  const contents = await fetchContents(ports, node, sums, own.contents);
  return {history: {generations, contents}, basis: answer.basis};
}

/** Returns `known` together with the contents that it lacks. */
export async function fetchContents(
  ports: ApplyPorts,
  node: NodeName,
  sums: readonly string[],
  known: Contents,
): Promise<Contents> {
  const contents = new Map(known);
  let wanted = sums.filter((sum) => !contents.has(sum));
  while (wanted.length > 0) {
    const question = {op: 'files-contents', sums: wanted.slice(0, sumsMax)} as const;
    for (const text of (await ask(ports, node, question)) as readonly string[]) {
      const bytes = Buffer.from(text, 'base64');
      contents.set(sumOf(bytes), bytes);
    }
    const rest = wanted.filter((sum) => !contents.has(sum));
    if (rest.length === wanted.length) throw new Error(`the files on ${node} have just changed`);
    wanted = rest;
  }
  return contents;
}

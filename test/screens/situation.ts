/**
 * A situation and what a person does in it. Beside the words of a scenario a file has:
 *
 *   > at node2          where the person sits
 *   > explain web       also the page of that service
 *   > history web       also what its journal says of that service
 *   > events            also the newest lines of the whole journal
 *   > calm              nobody has to do anything
 *   > edit              only another configuration helps
 *   > with monitor-none what the words of a scenario can not say: see `changes`
 *   > typed ha stop x   what somebody has typed there before
 *   > told node1 {...}  what the shell of a daemon tells it of a part that is not simulated
 *   > first bmc node1 ok  what is mended before any command is typed
 *   > person heal * *>* what somebody does at the machines, where no command helps alone
 */

import type {Input} from '../../src/state/inputs.ts';
import {findCommand} from '../../src/cli/command-table/commands.ts';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {levels} from '../../src/operator/status/headline.ts';
import {conditionOf} from '../../src/operator/status/condition.ts';
import {Stage} from '../sim/stage.ts';
import {changes} from './changes.ts';
import {Console} from './console.ts';

export interface Situation {
  readonly scenario: string;
  readonly seat: string;
  readonly service: string | null;
  readonly history: readonly string[] | null;
  readonly end: 'calm' | 'edit' | 'better';
  readonly changes: readonly string[];
  /** `typed` and `told`, in their order. */
  readonly before: readonly string[];
  readonly deeds: readonly string[];
  /** What somebody does at the machines before any command is typed. */
  readonly first: readonly string[];
}

export function readSituation(source: string): Situation {
  const lines = source.split('\n');
  const own = lines.flatMap((line) => (line.startsWith('> ') ? [line.slice(2)] : []));
  const all = (word: string): readonly string[] =>
    own.flatMap((line) => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []));
  const known = 'at explain history events calm edit first with typed told person'.split(' ');
  const strange = own.find((line) => !known.includes(line.split(' ')[0]!));
  if (strange !== undefined) throw new Error(`expected ${known.join(', ')}, found ${strange}`);
  return {
    scenario: lines.filter((line) => !line.startsWith('> ')).join('\n'),
    seat: all('at')[0] ?? 'node1',
    service: all('explain')[0] ?? null,
    history: own.includes('events') ? ['events'] : historyOf(all('history')[0]),
    end: own.includes('calm') ? 'calm' : own.includes('edit') ? 'edit' : 'better',
    changes: all('with'),
    before: own.filter((line) => line.startsWith('typed ') || line.startsWith('told ')),
    deeds: all('person'),
    first: all('first'),
  };
}

function historyOf(service: string | undefined): readonly string[] | null {
  return service === undefined ? null : ['history', service, '--limit', '12'];
}

/** Until an advice has had its effect, ms. */
const afterwardsMs = 120_000;
/** One advice may lead to the next one; so many is no help. */
const advicesMax = 4;

export async function playSituation({scenario, seat, service, ...rest}: Situation): Promise<{
  readonly text: string;
  readonly broken: readonly string[];
  readonly isAsSaid: boolean;
}> {
  const change = (config: Parameters<(typeof changes)[string]>[0]): typeof config =>
    rest.changes.reduce((known, name) => changes[name]!(known), config);
  const stage = new Stage(scenario, {change});
  const desk = await Console.open(stage, seat);
  const lines: string[] = [];
  for (const line of rest.before) await prepare(stage, desk, line);
  const look = async (words: readonly string[]): Promise<string> => (await desk.ha(words)).stdout;
  const first = await look(['status']);
  lines.push('$ ha status', first);
  const pages = service === null ? [] : [['explain', service]];
  const history = rest.history === null ? [] : [rest.history];
  for (const words of [...pages, ...history])
    lines.push(`$ ha ${words.join(' ')}`, await look(words));
  let screen = first;
  const failed = new Set<string>();
  const note = (done: readonly string[]): void => {
    lines.push(...done, 'two minutes later:', `  ${screen.split('\n')[0]!}`, '');
  };
  for (const deed of rest.first) {
    stage.do(deed);
    lines.push(`first, somebody at the machines: ${deed}`);
  }
  for (let count = 0; count < advicesMax && !isWell(screen); count += 1) {
    const more = await Promise.all(pages.map(look));
    const done = await follow(desk, [screen, ...more].flatMap(adviceIn), failed);
    if (done.length === 0) break;
    stage.run(afterwardsMs);
    screen = await look(['status']);
    note(done);
  }
  if (rest.deeds.length > 0 || screen === first) {
    for (const deed of rest.deeds) {
      if (deed === 'wait') stage.run(600_000);
      else stage.do(deed);
    }
    stage.run(afterwardsMs);
    screen = await look(['status']);
    const deeds = rest.deeds.map((deed) => `somebody at the machines: ${deed}`);
    note(deeds.length === 0 ? ['nobody does anything'] : deeds);
  }
  const text = `${lines
    .join('\n')
    .replaceAll(/\n{3,}/g, '\n\n')
    .trimEnd()}\n`;
  // The rules of the simulator know nothing of parts, nor of what its words can not say.
  const isBeyond = rest.changes.length > 0 || rest.before.some((line) => line.includes('--rid'));
  const broken = isBeyond ? [] : stage.broken;
  return {text, broken, isAsSaid: isAsSaid(rest.end, first, screen)};
}

async function prepare(stage: Stage, desk: Console, line: string): Promise<void> {
  const [word, ...words] = line.split(' ');
  if (word === 'typed') {
    await desk.ha(words.slice(1));
    stage.run(1_000);
  } else if (words[1] === 'script') stage.do(words.slice(1).join(' '));
  else if (words[1] === 'wait') stage.run(3_000);
  else if (words[1] === 'crash') {
    stage.do(`crash ${words[0]!}`);
    stage.run(60_000);
  } else stage.tell(words[0]!, JSON.parse(words.slice(1).join(' ')) as Input);
}

/** Nobody has to get up for it. */
function isWell(screen: string): boolean {
  return /^cluster sim: (?:OK|DEGRADED|UNPROTECTED) /.test(screen) && !/^!! /m.test(screen);
}

/** In the order of the screen: the first one is what is typed first. */
function adviceIn(screen: string): readonly string[] {
  return [...screen.matchAll(/^\s*(?:->|try) +(\S.*)$/gm)].map(([, command]) => command!.trim());
}

/**
 * Types the first command that changes something and is true here, as somebody does who has read
 * what stands above it; what only looks is left out.
 */
async function follow(
  desk: Console,
  advice: readonly string[],
  failed: Set<string>,
): Promise<readonly string[]> {
  for (const line of advice) {
    if (failed.has(line)) continue;
    const [program, ...words] = line.replace(/ +# .*/, '').split(/\s+/);
    const spec = program === 'ha' ? findCommand(words[0] ?? '') : undefined;
    if (spec === undefined || !spec.options.includes('no-wait')) continue;
    const before = desk.refused.length;
    const yes = spec.options.includes('yes') && !words.includes('--yes') ? ['--yes'] : [];
    const {exit, stdout, stderr} = await desk.ha([...words, ...yes]);
    if (exit !== exitCodes.done) failed.add(line);
    if (desk.refused.length === before) return [`the advice: ${line}`, stdout + stderr];
    if (conditionOf(line) === null) return [`the advice is wrong here: ${line}`];
  }
  return [];
}

function isAsSaid(end: Situation['end'], before: string, after: string): boolean {
  if (end === 'calm') return isWell(before) && isWell(after);
  // The first command beneath it says what is wrong with the files.
  if (end === 'edit') return adviceIn(before).includes('ha check');
  return isBetter(before, after);
}

/** The word of the first line is a better one, or something of what was wrong is gone. */
function isBetter(before: string, after: string): boolean {
  const rank = (screen: string): number =>
    levels.findIndex((level) => screen.startsWith(`cluster sim: ${level} `));
  const troubles = (screen: string): readonly string[] =>
    [...screen.matchAll(/^(?:!!|! ) (.{1,30})/gm)].map(([, title]) => title!);
  const [old, left] = [troubles(before), troubles(after)];
  const isGone = old.some((title) => !left.includes(title));
  return rank(after) > rank(before) || (rank(after) === rank(before) && isGone);
}

/** Shows the demo: as a live display on a terminal, otherwise as plain lines. */

import {formatAge} from '../../base/common/duration.ts';
import {demoNodes, type DemoNodeName} from './layout.ts';
import {picture, summary, wrap, type Scene} from './picture.ts';
import type {Proof} from './player.ts';
import type {Sight} from './sight.ts';
import type {Step} from './steps.ts';

export interface Screen {
  begin(step: Step, number: number): void;
  sight(scene: Scene): void;
  proof(proof: Proof): void;
  /** Prints lines that stay on the screen, such as commands to try. */
  say(lines: readonly string[]): void;
}

type Write = (text: string) => void;

const up = (count: number): string => (count === 0 ? '' : `\u001B[${count}A`);
const clearLine = '\u001B[K';
const clearBelow = '\u001B[J';

/** Draws each picture over the previous one. Other text stays above it. */
export function liveScreen(write: Write): Screen {
  let drawn = 0;
  return {
    begin: () => {},
    proof: () => {},
    sight(scene) {
      const lines = picture(scene);
      const text = lines.map((line) => `${line}${clearLine}\n`).join('');
      write(`${up(drawn)}\r${text}${clearBelow}`);
      drawn = lines.length;
    },
    say(lines) {
      write(`${up(drawn)}\r${clearBelow}${lines.join('\n')}\n\n`);
      drawn = 0;
    },
  };
}

/** Prints a line for each event, for pipes, logs and small terminals. */
export function plainScreen(write: Write): Screen {
  const last: Partial<Record<DemoNodeName | 'http', string>> = {};
  const print = (line: string): void => write(`${line}\n`);
  const note = (key: DemoNodeName | 'http', text: string, elapsedMs: number): void => {
    if (last[key] === text) return;
    last[key] = text;
    print(`   ${formatAge(elapsedMs).padStart(8)}  ${key.padEnd(6)} ${text}`);
  };
  const http = ({http: seen}: Sight): string =>
    seen.node === null ? 'nobody answers' : `${seen.node} answers`;
  return {
    begin(step, number) {
      print(`${number}. ${step.title}`);
      for (const line of wrap(step.why, 74, '   ')) print(line);
    },
    sight({sight, elapsedMs}) {
      for (const name of demoNodes) note(name, summary(sight, name), elapsedMs);
      note('http', http(sight), elapsedMs);
    },
    proof({durationMs, seen}) {
      const text = `seen after ${formatAge(durationMs)}: ${seen.join('; ')}`;
      for (const line of wrap(text, 74, '   ')) print(line);
    },
    say(lines) {
      for (const line of lines) print(line);
    },
  };
}

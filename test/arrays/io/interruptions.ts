/** Two nodes and their arrays, in each state from which somebody may start, swap or fail over. */

import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {Hp3parResource} from '../../../src/drivers/array/hp3par/type.ts';
import {createHp3parDriver, type CopyRun} from '../../../src/drivers/array/hp3par/driver.ts';
import type {DriverContext, StepOutcome} from '../../../src/failover/types.ts';
import {resourceId, nodeName} from '../../../src/base/common/ids.ts';
import {serviceOf} from '../../drivers/scripts.ts';
import {ArraysInProcess} from '../../emulators/threepar/in-process.ts';
import {setLinks, stopSide, type Group, type State} from '../../emulators/threepar/state.ts';

const ends = {
  node1: {array: 'array1', group: 'MYRCG', node: 'node1'},
  node2: {array: 'array2', group: 'MYRCG.r12345', node: 'node2'},
} as const;
type Node = keyof typeof ends;

export interface Order {
  /** As the table says it. */
  readonly said: string;
  readonly verb: CopyRun['intent'];
  readonly force?: boolean;
  readonly autoTakeover?: boolean;
}

export interface Start {
  readonly name: string;
  /** Where the order is given. */
  readonly node: Node;
  readonly mode: 'Periodic' | 'Sync';
  readonly prepare: (state: State) => void;
  readonly isAlone: boolean;
}

const groupsOf = (state: State): readonly Group[] =>
  Object.values(state.arrays).flatMap(({groups}) => Object.values(groups));

function turn(state: State): void {
  for (const group of groupsOf(state)) {
    group.natural = group.natural === 'primary' ? 'secondary' : 'primary';
  }
}

const natures: readonly (readonly [string, Node, (state: State) => void])[] = [
  ['Secondary', 'node2', () => undefined],
  ['Secondary-Rev', 'node2', turn],
  ['Primary', 'node1', () => undefined],
  ['Primary-Rev', 'node1', turn],
];
const conditions: readonly (readonly [string, (state: State) => void])[] = [
  ['started', () => undefined],
  ['stopped', (state) => groupsOf(state).forEach(stopSide)],
  ['split', (state) => setLinks(state, 'down')],
  ['other array gone', (state) => setLinks(state, 'down')],
];

export const states: readonly Start[] = natures.flatMap(([role, node, turned]) =>
  conditions.flatMap(([condition, change]) =>
    (['Periodic', 'Sync'] as const).map((mode) => ({
      name: `${role}, ${condition}`,
      node,
      mode,
      isAlone: condition === 'other array gone',
      prepare(state: State) {
        turned(state);
        change(state);
      },
    })),
  ),
);

export class Run {
  readonly arrays: ArraysInProcess;
  readonly #from: Start;

  constructor(from: Start, taskMs: number, arrays?: ArraysInProcess) {
    const {prepare, mode, node, isAlone} = from;
    this.#from = from;
    this.arrays = arrays ?? new ArraysInProcess(prepare, {mode});
    this.arrays.state.taskMs = taskMs;
    if (isAlone) this.arrays.gone.add(ends[node === 'node1' ? 'node2' : 'node1'].array);
  }

  copy(): Run {
    return new Run(this.#from, this.arrays.state.taskMs, this.arrays.copy());
  }

  /** A new life of the daemon of that node, which knows nothing of the one before. */
  give({verb, force = false, autoTakeover = false}: Order, node?: Node): Promise<StepOutcome> {
    const at = node ?? this.#from.node;
    const {arrays} = this;
    const driver = createHp3parDriver({
      node: nodeName('node1'),
      pool: arrays.pool(),
      wallMs: () => arrays.nowMs,
      pauseMs: 1,
    });
    const resource = resourceOf(at, autoTakeover);
    const context: DriverContext = {
      service: serviceOf([]),
      epoch: 1,
      proof: 'P4',
      deadlineMs: 30_000,
      signal: arrays.controller.signal,
      log: () => undefined,
      ...(force ? {forced: true} : {}),
    };
    if (verb === 'start') return driver.start(resource, context);
    return driver.run(resource, context, {intent: verb, scheduled: false, dryRun: false});
  }

  /** `ha start web --force`, `ha sync resume web --node node1`: typed on the node of the order. */
  async type(line: string): Promise<string> {
    const words = line.split(' ');
    if (words[0] !== 'ha') {
      const [command = '', array = ''] = line.split(' on ');
      const reply = this.arrays.type(array, command);
      return reply.kind === 'answered' && reply.code === 0 ? 'done' : JSON.stringify(reply);
    }
    const [, command = '', verb = ''] = words;
    const node = words.includes('--node')
      ? (words[words.indexOf('--node') + 1] as Node)
      : undefined;
    const force = words.includes('--force');
    const intent = command === 'start' ? 'start' : (verb as CopyRun['intent']);
    const {kind, detail} = await this.give({said: line, verb: intent, force}, node);
    return kind === 'done' ? kind : `${kind}: ${detail}`;
  }
}

function resourceOf(node: Node, autoTakeover: boolean): Hp3parResource {
  return {
    ...baseDefaults,
    rid: resourceId('sync#1'),
    type: 'sync.hp3par',
    neutral: true,
    startMs: 30_000,
    stopMs: 1_000,
    probeMs: 1_000,
    here: ends[node],
    others: [ends[node === 'node1' ? 'node2' : 'node1']],
    mode: 'async',
    delayMs: 300_000,
    forceSync: true,
    autoTakeover,
    schedule: {entries: []},
    place: {file: 'web.conf', line: 1},
  };
}

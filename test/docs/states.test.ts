/**
 * The picture of the states in docs/internals/architecture.md is made from the machine of a
 * service.
 */

import {describe, expect, test} from 'vitest';
import {serviceMachine} from '../../src/fsm/service-machine.ts';
import {expectPart} from './made.ts';

interface Arrow {
  readonly event: string;
  readonly to: string;
}
interface Transition {
  readonly eventType: string;
  readonly target?: readonly {readonly key: string}[] | undefined;
}

/** Of each state, in the order in which the machine tries them. */
const arrows: ReadonlyMap<string, readonly Arrow[]> = new Map(
  Object.entries(serviceMachine.states).map(([name, state]) => {
    const list = [...[...state.transitions.values()].flat(), ...(state.always ?? [])];
    return [
      name,
      (list as readonly Transition[]).map(({eventType, target}) => ({
        event: eventType,
        to: target?.[0]?.key ?? name,
      })),
    ];
  }),
);

/** States that are left at once: they only choose the next one. */
const isPassing = (name: string): boolean => serviceMachine.states[name]?.transitions.size === 0;

/** The states in which a service can rest after an arrow. */
const endsOf = ({to}: Arrow): readonly string[] =>
  isPassing(to) ? arrows.get(to)!.flatMap((next) => endsOf(next)) : [to];

/** Events of the picture in plain words. */
const words: Readonly<Record<string, string>> = {
  'probe.done': 'probe',
  'propose to START_READY': 'may start here',
  'propose to STARTING': 'acknowledged',
  'propose to STOPPED': 'a rule fails',
  'yield': 'probe',
  'suspend': 'suspended',
  'resume': 'resumed',
  'stop': 'stop',
  'stop.again': 'a unit is found up',
  'clear': 'ha clear',
  'plan.done': 'done',
  'plan.failed': 'failed',
  'plan.unknown': 'outcome unknown',
};
const leftOut = new Set(['freeze', 'unfreeze', 'freeze.stop', 'declare']);

function picture(): string {
  const labels = new Map<string, Set<string>>();
  const isShown = (name: string): boolean => !isPassing(name) && !name.startsWith('FROZEN');
  const edges = [...arrows].flatMap(([from, list]) =>
    list
      .filter(({event}) => isShown(from) && !leftOut.has(event))
      .flatMap((arrow) => endsOf(arrow).map((to) => ({from, to, event: arrow.event}))),
  );
  for (const {from, to, event} of edges.filter((edge) => edge.to !== edge.from)) {
    if (!isShown(to)) continue;
    const edge = `${from} --> ${to}`;
    labels.set(
      edge,
      (labels.get(edge) ?? new Set()).add(words[event] ?? words[`${event} to ${to}`] ?? '?'),
    );
  }
  const lines = [...labels].map(([edge, events]) => `  ${edge}: ${[...events].join(', ')}\n`);
  return `  [*] --> UNKNOWN\n${lines.join('')}`;
}

describe('docs/internals/architecture.md', () => {
  test('shows the ordinary life of a service', () => {
    const after = '```mermaid\nstateDiagram-v2\n';
    const part = {page: 'docs/internals/architecture.md', after, before: '```'};
    expectPart(part, picture());
    expect(picture()).not.toContain('?');
    expect(picture()).toContain('  START_READY --> STARTING: acknowledged\n');
  });
});

/** The bad days that `ha check` names are those of `ha timeline`, and the failure of a guard. */

import {describe, expect, it} from 'vitest';
import {serviceClasses} from '../../src/config/types.ts';
import {forecastService} from '../../src/forecast/play.ts';
import {scenariosOf, type Scenario} from '../../src/forecast/scenarios.ts';
import {accept, twoLinks, webService, withDisk, wrap, type Texts} from '../config/support.ts';

const ofClass = (name: string): string => webService.replace('[app#1]', `class = ${name}\n[app#1]`);
const everyClass = Object.fromEntries(
  serviceClasses.map((name) => [`${name}.conf`, ofClass(name)]),
);
const watchdog = '[watchdog]\nmode = required\n';
const fences = ['node1', 'node2']
  .map((node) => `[fence#${node}]\ncommand = /o\nstatus = /s\n`)
  .join('');

function scenarios(text: string, services: Texts = everyClass): readonly Scenario[] {
  return scenariosOf(accept({'cluster.conf': text, ...services}), new Set());
}

const said = (text: string, services?: Texts): readonly string[] =>
  scenarios(text, services).flatMap(({kind, text: words}) => wrap(words, `${kind}: `));

describe('the bad days of a configuration', () => {
  it('are named by fault, with the services that would suffer', () => {
    expect([said(twoLinks), said(withDisk)]).toMatchInlineSnapshot(`
      [
        [
          "split: The daemon of a node dies and does not start again: address and none may run",
          "       twice.",
          "split: Every link is cut, but both nodes stay up: address and none may run twice.",
          "split: A node hangs for a long time, then continues: address and none may run twice.",
          "down: A node loses power, or its kernel dies: data and exclusive stay down until an",
          "      operator types "ha confirm-dead".",
        ],
        [
          "split: The daemon of a node dies and does not start again: address, exclusive and",
          "       none may run twice.",
          "split: Every link is cut and a node loses the disk: address and none may run twice.",
          "split: A node hangs for a long time, then continues: address, exclusive and none may",
          "       run twice.",
          "split: Every link is cut and a node loses the disk: exclusive may run twice if a",
          "       stop takes longer than 4s.",
          "down: A node loses power, or its kernel dies: data stays down until an operator",
          "      types "ha confirm-dead".",
        ],
      ]
    `);
  });

  it.each([twoLinks, withDisk, withDisk + watchdog, twoLinks + fences, withDisk + fences])(
    'are all those of the timeline',
    (text) => {
      const config = accept({'cluster.conf': text, ...everyClass});
      const found = scenariosOf(config, new Set());
      for (const service of config.services) {
        const {faults} = forecastService(config, service, new Set());
        for (const {title, outcome} of faults) {
          if (outcome !== 'split' && outcome !== 'down') continue;
          const general = title.replace('node1', 'a node').toLowerCase();
          const isNamed = found.some(
            (one) =>
              one.kind === outcome &&
              one.services.includes(service.name) &&
              one.text.toLowerCase().startsWith(general),
          );
          expect(isNamed, `${service.name}: ${title}`).toBe(true);
        }
      }
    },
  );

  it('count the failure of what guards class data', () => {
    const data = {'data.conf': ofClass('data')};
    const rows = [withDisk + watchdog, twoLinks + fences, withDisk + watchdog + fences];
    expect(rows.map((text) => said(text, data))).toMatchInlineSnapshot(`
      [
        [
          "split: A node is cut off from the other nodes and from its disk; at the same time,",
          "       its watchdog fails (because it is broken or the node is a paused VM): data",
          "       may run twice.",
        ],
        [
          "down: A node becomes silent, and its fence device can not confirm that it is off:",
          "      data stays down until an operator types "ha confirm-dead".",
        ],
        [
          "split: A node is cut off from the other nodes and from its disk; at the same time,",
          "       its watchdog fails and fencing fails too: data may run twice.",
        ],
      ]
    `);
  });

  it('name a few of many services', () => {
    const many = Array.from({length: 9}, (_, at) => [`s${at}.conf`, webService]);
    const [first] = scenarios(twoLinks, Object.fromEntries(many) as Texts);
    expect(first?.services).toHaveLength(9);
    expect(first?.text).toContain(': s0, s1, s2 and 6 more stay down');
  });

  it('are all days where there is one node', () => {
    const alone = accept({'cluster.conf': '[cluster]\nnodes = node1\n'});
    expect(scenariosOf(alone, new Set())).toMatchObject([
      {kind: 'down', text: 'There is no second node.'},
    ]);
  });
});

/** The bad days that `ha check` names are those of `ha timeline`, and the failure of a guard. */

import {describe, expect, it} from 'vitest';
import {serviceClasses} from '../../src/config/types.ts';
import {forecastService} from '../../src/operator/forecast/play.ts';
import {scenariosOf, type Scenario} from '../../src/operator/forecast/scenarios.ts';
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
    expect([said(twoLinks), said(withDisk)]).toMatchSnapshot();
  });

  it.each([twoLinks, withDisk, withDisk + watchdog, twoLinks + fences, withDisk + fences])(
    'are all those of the timeline',
    (text) => {
      const config = accept({'cluster.conf': text, ...everyClass});
      const found = scenariosOf(config, new Set());
      for (const service of config.services) {
        const {faults} = forecastService(config, service, new Set());
        for (const {fault, title, outcome} of faults) {
          if (outcome !== 'split' && outcome !== 'down') continue;
          // One sentence tells of both kinds of death.
          const told = fault === 'panic' ? faults[0]!.title : title;
          const general = told.replace('node1', 'a node').toLowerCase();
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
    expect(rows.map((text) => said(text, data))).toMatchSnapshot();
  });

  it('name a few of many services', () => {
    const many = Array.from({length: 9}, (_, at) => [`s${at}.conf`, webService]);
    const [first] = scenarios(twoLinks, Object.fromEntries(many) as Texts);
    expect(first?.services).toHaveLength(9);
    expect(first?.text).toContain(': s0, s1, s2 and 6 more stay down');
  });

  it('are all days where there is one node', () => {
    const alone = accept({'cluster.conf': '[cluster]\nnodes = node1\n'});
    expect(scenariosOf(alone, new Set())).toMatchSnapshot();
  });
});

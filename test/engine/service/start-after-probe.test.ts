import {expect, it} from 'vitest';
import {clusterConfig, Desk, node2, run, web} from '../rig.ts';
import {naming} from '../../naming.ts';

const answers = (desk: Desk): string[] => desk.take().filter((line) => line.startsWith('reply'));

function ordered(): readonly [Desk, Desk] {
  const config = clusterConfig({service: {orchestrate: 'no'}});
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  run(desks, 3_000);
  desks[0].probe('down');
  run(desks, 1_000);
  desks[0].take();
  desks[0].command({verb: 'start', service: web});
  return desks;
}

it('an ordered start waits until the other node has probed the service', () => {
  const desks = ordered();
  expect(answers(desks[0])).toEqual([]);
  desks[1].probe('down');
  run(desks, 1_000);
  expect(desks[0].state()).toBe('STARTING');
});

it('an ordered start is refused if the other node does not report the service', () => {
  const desks = ordered();
  const said: string[] = [];
  for (let second = 0; second < 15; second += 1) {
    run(desks, 1_000);
    said.push(...answers(desks[0]));
  }
  expect(said).toEqual([naming('node2', 'not reported')]);
});

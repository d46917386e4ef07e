/** `--dry-run`: what is told is what the order then does, and telling it changes nothing. */

import {describe, expect, it} from 'vitest';
import type {Effect} from '../../src/engine/index.ts';
import {rehearse} from '../../src/engine/rehearse.ts';
import {parseCommand} from '../../src/tools/sim/operator.ts';
import {Stage} from '../sim/stage.ts';
import {naming} from '../naming.ts';

const pair = 'cluster nodes=2 disks=1\nservice web\nservice db\nboot node1\nboot node2\nrun 20s\n';
const beside = pair.replace('service web', 'service web affinity=db');
const slow = pair
  .replace('service web', 'service web start=4s resources=3')
  .replace('run 20s\n', '');
const ask = (stage: Stage, node: string, command: string) =>
  rehearse(stage.engine(node), {command: parseCommand(command)!, handed: [], handedBy: null});

const planned = (effects: readonly Effect[]): readonly string[] =>
  effects.flatMap((effect) => {
    if (effect.type !== 'run-plan') return [];
    const {service, kind, epoch, steps} = effect.plan;
    return [`${kind} ${service} ${epoch}: ${steps.map(({rid}) => rid).join(' ')}`];
  });

/** What is asked about, the order, and what was before. */
const orders = [
  ['stop web', 'a service that runs', pair],
  ['freeze-stop web', 'a service that runs', pair],
  ['start web', 'a service that runs', pair],
  ['restart web', 'a service that runs', pair],
  ['switch web --to node2', 'a service that runs', pair],
  ['switch db', 'what must run beside another one', beside],
  ['switch web', 'what must run beside another one', beside],
  ['drain', 'what must run beside another one', beside],
  ['shutdown', 'a service that is frozen while it runs', `${pair}ha node1 freeze web\nrun 1s\n`],
  ['drain', 'a service that is frozen while it runs', `${pair}ha node1 freeze web\nrun 1s\n`],
  ['stop web', 'a service that is frozen while it runs', `${pair}ha node1 freeze web\nrun 1s\n`],
  ['restart web', 'a service that is frozen while it runs', `${pair}ha node1 freeze web\nrun 1s\n`],
  ['shutdown --keep', 'a node that leaves its services', pair],
  ['unfreeze web', 'a service that was stopped', `${pair}ha node1 freeze-stop web\nrun 5s\n`],
  ['takeover web', 'a service that was stopped', `${pair}ha node1 freeze-stop web\nrun 5s\n`],
  ['clear web', 'a service that could not be started', `script node1 web start fail\n`],
  [
    'confirm-dead node2',
    'a silent node that may run it',
    `${pair.replace('disks=1', 'disks=0')}ha node1 switch web\nrun 5s\ncrash node2\nrun 20s\n`,
  ],
  [
    'takeover web',
    'a silent node that may run it',
    `${pair.replace('disks=1', 'disks=0')}ha node1 switch web\nrun 5s\ncrash node2\nrun 20s\n`,
  ],
  ['stop web', 'a service that is being started', `${slow}run 1s\n`],
  ['freeze-stop web', 'a service that is being started', `${slow}run 1s\n`],
  ['start web', 'a service that is being started', `${slow}run 1s\n`],
  ['restart web', 'a frozen node', `${pair}ha node1 freeze --node\nrun 1s\n`],
  ['stop web', 'a frozen cluster', `${pair}ha node1 freeze --all\nrun 1s\n`],
] as const;

describe('a rehearsal', () => {
  it.each(orders)('of `ha %s` tells what is then done of %s', (command, _what, before) => {
    const text = before.startsWith('script')
      ? pair.replace('run 20s', `${before}run 20s\nscript node1 web start ok`)
      : before;
    const stage = new Stage(text);
    const {plans, answer} = ask(stage, 'node1', command);
    stage.effectsOf('node1');
    const reply = stage.order('node1', command);
    stage.run(5_000);
    const done = planned(stage.effectsOf('node1'));
    expect(planned(plans.map((plan) => ({type: 'run-plan', plan})))).toEqual(done);
    // What depends on other nodes has no answer yet.
    if (answer !== null) expect(answer.exit).toBe(reply?.exit);
    if ((answer?.exit ?? 0) !== 0) expect(answer!.text).toBe(reply?.text);
  });

  it('of a start lifts the freeze first, as the real command does', () => {
    const stage = new Stage(`${pair}ha node1 freeze-stop web\nha node2 freeze-stop web\nrun 5s\n`);
    const {plans, answer} = ask(stage, 'node1', 'start web');
    expect(plans.map(({kind, service}) => `${kind} ${service}`)).toEqual(['start web']);
    expect(answer).toMatchObject({exit: 0, text: naming('web', 'STARTED', 'node1')});
  });

  it('plans a start although a probe is still running', () => {
    const stage = new Stage(`${pair}ha node1 freeze-stop web\nha node2 freeze-stop web\nrun 5s\n`);
    stage.do('ha node1 probe web');
    expect(stage.engine('node1').services.some(({probes}) => probes.isRunning)).toBe(true);
    const {plans} = ask(stage, 'node1', 'start web');
    expect(plans.map(({kind, service}) => `${kind} ${service}`)).toEqual(['start web']);
  });

  it('changes nothing: the cluster goes on as if nobody had asked', () => {
    const play = (isAsked: boolean): string => {
      const stage = new Stage(beside);
      for (const command of isAsked ? ['shutdown', 'drain', 'switch db', 'restart db'] : []) {
        ask(stage, 'node1', command);
      }
      stage.do('ha node1 switch db');
      stage.run(60_000);
      stage.do('crash node2');
      stage.run(120_000);
      return stage.transcript;
    };
    expect(play(true)).toBe(play(false));
  });
});

/** Each excuse covers its case, and nothing else. */

import {describe, expect, it} from 'vitest';
import {plainPlacement} from '../../src/config/options/placement.ts';
import {step as engineStep} from '../../src/engine/index.ts';
import {cedeOwnership} from '../../src/ownership/epoch.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';
import type {TimedAction} from '../../src/tools/sim/schedule.ts';
import {markDirty, writable} from '../../src/state/state.ts';
import {misconfigure} from './misconfigure.ts';

interface Played {
  readonly broken: string | null;
}

/** Plays a scenario. The checks at the end count only after `quietMs` more, without a fault. */
function play(text: string, step: StepFunction = engineStep, quietMs = 0): Played {
  const scenario = parseScenario(text.replaceAll('; ', '\n'));
  if (!scenario.ok) throw new Error(scenario.error);
  const actions: TimedAction[] = [];
  let endMs = 0;
  for (const line of scenario.value.lines) {
    if (line.step.kind === 'do') actions.push({atMs: endMs, action: line.step.action});
    else endMs += line.step.ms;
  }
  const schedule = {seed: 1, shape: scenario.value.shape, actions, quietFromMs: endMs};
  const violation = runSchedule({...schedule, endMs: endMs + quietMs}, {step});
  const counts = violation !== null && (quietMs > 0 || violation.atMs < endMs);
  return {broken: counts ? violation.rule : null};
}

const up = 'boot node1; boot node2; run 20s';
const isolate = 'cut * *>*; disk node1 * eio';

/** An engine that never stops a service, and gives its guard no orders. */
const neverStops: StepFunction = (engine, input, nowMs) =>
  engineStep(engine, input, nowMs).filter(
    (effect) =>
      effect.type !== 'guard' &&
      !(effect.type === 'run-plan' && effect.plan.kind === 'stop') &&
      !(effect.type === 'record' && effect.entry.data['to'] === 'STOPPING'),
  );

describe('an excuse', () => {
  it('covers a copied disk whose last slot is read after the split', () => {
    const text =
      'cluster links=1 dead=5s lease=short; service web; noise 10300247; boot node1; boot node2; ' +
      'run 75116ms; cut * *>*; run 299ms; copy-disks node2';
    const takers: string[] = [];
    const watched: StepFunction = (engine, input, nowMs) => {
      const effects = engineStep(engine, input, nowMs);
      for (const effect of effects) {
        if (effect.type === 'run-plan') takers.push(`${engine.node} ${effect.plan.kind}`);
      }
      return effects;
    };
    expect(play(`${text}; run 30s`, watched)).toEqual({broken: null});
    expect(takers).toEqual(['node1 start', 'node2 start']);
  });

  it.each([
    ['an owner that lives', `cluster; service web; ${up}; ${isolate}`],
    [
      'a guard that was replaced',
      `cluster; service web; ${up}; guard node1 kill; run 1s; pause node1`,
    ],
  ])('does not cover %s', (_title, text) => {
    expect(play(`${text}; run 60s`)).toEqual({broken: null});
    expect(play(`${text}; run 60s`, neverStops)).toEqual({broken: 'S1'});
  });

  it('does not cover a wrong check if the stop command works', () => {
    const lying = `cluster; service web loose=1; ${up}; probe-answers node1 web down`;
    expect(play(`${lying}; ${isolate}; run 60s`, neverStops).broken).toBe('S1');
  });

  it('does not cover a machine that has woken and does not give way', () => {
    const text = `cluster; service web; ${up}; suspend node1; run 20s; wake node1; run 60s`;
    expect(play(text, neverStops).broken).toBe('S1');
  });
});

describe('the rule about hiccups', () => {
  const split = `cut * *>*; disk node1 * eio; disk node2 * eio; run 12s`;
  const mend = 'heal * *>*; disk node1 * ok; disk node2 * ok; run 90s';
  const text = (service: string): string =>
    `cluster; service web ${service}; ${up}; run 10s; ${split}; ${mend}`;

  it('notices a restart of a service that could have been suspended', () => {
    const blunt: StepFunction = (engine, input, nowMs) => {
      misconfigure(engine, {suspendMs: 0});
      return engineStep(engine, input, nowMs);
    };
    expect(play(text(''))).toEqual({broken: null});
    expect(play(text(''), blunt)).toEqual({broken: 'L6'});
    expect(play(text('suspend=0'))).toEqual({broken: null});
  });

  it.each<[string | null, string, string, string]>([
    [null, 'disks=0 quorum=stop; service web', 'run 3s', 'node2'],
    [null, 'disks=0 quorum=stop; service web', 'ha node3 shutdown; run 3s', 'node2'],
    [null, 'disks=0 quorum=stop; service web', 'ha node3 shutdown; run 3s', 'node1'],
    [null, 'disks=1; service web', 'run 3s', 'node1 node2'],
    [null, 'disks=0 etcd=yes; service web', 'run 3s', 'node1 node2'],
    ['L6', 'disks=1; service web orchestrate=start', 'run 3s', 'node1'],
    ['L6', 'disks=0 etcd=yes; service web orchestrate=start', 'run 3s', 'node1'],
  ])('breaks %s by a restart with %s, after "%s" and new daemons on %s', (broken, ...words) => {
    const [cluster, beforeCrash, nodes] = words;
    const each = (verb: string): string => nodes.replaceAll(/(\w+) ?/g, `${verb} $1; `);
    const away = `boot node3; ${up}; ${beforeCrash}; crash node3; run 30s`;
    const fault = `${each('kill-daemon')}run 25s; ${each('start-daemon')}run 90s`;
    // An engine that gives every suspended service up.
    const wary: StepFunction = (engine, input, nowMs) => {
      for (const service of engine.services) {
        if (service.lease.suspension !== null) cedeOwnership(service, service.epoch);
      }
      return engineStep(engine, input, nowMs);
    };
    expect(play(`cluster nodes=3 ${cluster}; ${away}; ${fault}`, wary)).toEqual({
      broken,
    });
  });

  it('lets data stay suspended beside a node that is off, if nobody knows since when', () => {
    const away = `boot node3; ${up}; crash node3; run 30s`;
    const story = (begin: string, end: string): string =>
      `cluster nodes=3 disks=0 quorum=stop; service web class=data; ${away}; ` +
      `${begin} node1; run 25s; ${end} node1; run 200s`;
    // An engine that never goes on with a suspended service.
    const doubting: StepFunction = (engine, input, nowMs) => {
      if (engine.services.some(({lease}) => lease.suspension !== null))
        engine.guard.measured.clear();
      return engineStep(engine, input, nowMs);
    };
    expect(play(story('kill-daemon', 'start-daemon'))).toEqual({broken: null});
    expect(play(story('pause', 'resume'))).toEqual({broken: null});
    expect(play(story('pause', 'resume'), doubting)).toEqual({broken: 'L6'});
  });

  it.each([
    [null, 'none', '8s'],
    ['L6', 'none', '2s'],
    [null, 'exclusive', '25s'],
    ['L6', 'exclusive', '3s'],
  ])('breaks %s if a child stops for a parent of class %s, silent for %s', (broken, kind, time) => {
    const tie = 'parents=dns@node1';
    const services = `service dns flex=2+2+2 class=${kind}; service web nodes=2+1 ${tie}`;
    const fault = `cut * *>*; disk node1 * eio; run ${time}`;
    const story = `cluster; ${services}; ${up}; run 30s; ${fault}; ${mend}`;
    // An engine that takes the parent for stopped one second after the fault has begun.
    const hasty: StepFunction = (engine, input, nowMs) => {
      const [dns, web] = engine.services;
      if (engine.node === 'node2' && nowMs > 51_000 && web!.state === 'STARTED' && nowMs < 52_000) {
        dns!.config = {...dns!.config, nodes: [engine.node]};
        markDirty(engine, web!);
      }
      return engineStep(engine, input, nowMs);
    };
    expect(play(story)).toEqual({broken: null});
    expect(play(story, hasty)).toEqual({broken});
  });

  it('notices a service that is resumed late', () => {
    // The fault ends at 42 s, and the clock of a machine begins with its boot.
    const slow: StepFunction = (engine, input, nowMs) =>
      input.type === 'tick' || nowMs < 42_000 || nowMs > 45_000
        ? engineStep(engine, input, nowMs)
        : [];
    expect(play(text(''), slow)).toEqual({broken: 'L6'});
  });
});

it('excuses a wait for an operator only if the service has really lost its reservation', () => {
  const text = (fault: string): string =>
    `cluster; service web drp=2; ${up}; ${fault}; run 20s; repair-all`;
  const timid: StepFunction = (engine, input, nowMs) => {
    for (const {retry} of engine.services) writable(retry).hasLostDisks = true;
    return engineStep(engine, input, nowMs);
  };
  expect(play(text('probe-answers node1 web lost'), engineStep, 60_000)).toEqual({broken: null});
  expect(play(text('die node1 web'), engineStep, 60_000)).toEqual({broken: null});
  expect(play(text('die node1 web'), timid, 60_000)).toEqual({broken: 'L1'});
});

describe('a rule with a time limit', () => {
  const manual = {orchestrate: 'no'} as const;
  const plain = {placement: plainPlacement};
  const asking = 'ha node2 probe web; run 20s; '.repeat(6);

  it.each([
    ['L23', 'service web', 'ha-all node1 stop web; run 5s; ha-all node1 unfreeze web', manual],
    ['L11', 'service web track=10s', 'clients node1 cut', manual],
    ['L23', 'service web class=data', 'crash node1; run 20s; ha node2 confirm-dead node1', manual],
    ['L13', 'service web; service db anti=web', 'ha node1 switch web --to node2', plain],
    [
      'L17',
      'service web flex=1+2+2',
      'ha-all node1 stop web; run 5s; ha-all node1 unfreeze web',
      manual,
    ],
  ])('%s notices a lazy node, also while commands are given', (rule, services, event, change) => {
    const text = `cluster; ${services}; ${up}; run 1s; ${event}; ${asking}run 1s`;
    const lazy: StepFunction = (engine, input, nowMs) => {
      if (nowMs > 20_000) misconfigure(engine, change);
      return engineStep(engine, input, nowMs);
    };
    expect(play(text)).toEqual({broken: null});
    expect(play(text, lazy)).toEqual({broken: rule});
  });

  it('L13 counts a frozen instance that runs as a partner', () => {
    const services = 'service dns flex=2+2+2; service web affinity=dns';
    const text = `cluster; ${services}; ${up}; ha node1 freeze-start dns; run 120s`;
    expect(play(text)).toEqual({broken: null});
  });
});

describe('the rule against needless ends', () => {
  /** An engine that stops renewing its guard's deadlines at `fromMs`. */
  const hastyFrom =
    (fromMs: number): StepFunction =>
    (engine, input, nowMs) =>
      engineStep(engine, input, nowMs).filter(({type}) => type !== 'guard' || nowMs < fromMs);

  it('notices a guard that ends a service whose node could renew its lease', () => {
    const text = `cluster; service web; ${up}; run 60s`;
    expect(play(text)).toEqual({broken: null});
    expect(play(text, hastyFrom(40_000))).toEqual({broken: 'S17'});
  });

  it.each([
    ['the peer has written to it', 'rollback * 10s; run 20s; crash node2'],
    ['the peer is confirmed dead', 'crash node2; run 9s; rollback * 15s; run 9s; CONFIRM'],
    ['the disk is reset', 'crash node2; run 9s; rollback * 15s; run 3s; ha node1 hb --reset hb#3'],
  ])('expects a lease from a restored disk again once %s', (_when, faults) => {
    const events = faults.replace('CONFIRM', 'ha node1 confirm-dead node2');
    const text = `cluster; service web; ${up}; ${events}; run 110s`;
    expect(play(text)).toEqual({broken: null});
    expect(play(text, hastyFrom(80_000))).toEqual({broken: 'S17'});
  });

  it('does not expect a restored disk to end a suspension', () => {
    const faults = 'crash node2; run 9s; rollback * 15s; run 9s; ha node1 hb --reset hb#3';
    expect(play(`cluster; service web; ${up}; ${faults}; run 110s`)).toEqual({broken: null});
  });

  it.each([
    [900, 'S17'],
    [1_000, null],
  ])('takes the harmless pause from the manual: %i ms', (pauseMs, broken) => {
    const cluster = 'cluster dead=2750ms lease=short';
    const pause = `suspend node1; run ${pauseMs}ms; wake node1`;
    const text = `${cluster}; service web; ${up}; run 20s; ${pause}; run 1500ms`;
    expect(play(text, hastyFrom(39_700))).toEqual({broken});
  });
});

describe('a reset of a node that is heard', () => {
  const resets: StepFunction = (engine, input, nowMs) => {
    const effects = engineStep(engine, input, nowMs);
    if (input.type !== 'command') return effects;
    return [{type: 'self-fence', method: 'sysrq', cause: {reason: 'fencing', detail: ''}}];
  };

  it.each([
    ['S16', 'run 1s'],
    [null, 'script node1 web stop hang; run 1s'],
    [null, 'cut * *>*; run 4s; heal * *>*; run 3s'],
  ])('breaks %s after: %s', (broken, before) => {
    const text = `cluster; service web; ${up}; ${before}; ha node1 probe web; run 1s`;
    expect(play(text, resets)).toEqual({broken});
  });
});

it('excuses a skew that the status does not show only while the files differ', () => {
  // An engine that moves nothing, and takes its peer for skewed.
  const stuck: StepFunction = (engine, input, nowMs) => {
    if (nowMs < 10_000) return engineStep(engine, input, nowMs);
    misconfigure(engine, {orchestrate: 'no'});
    const effects = engineStep(engine, input, nowMs);
    for (const peer of engine.peers.values()) peer.isSkewed = true;
    return effects;
  };
  const story = (edit: string): string =>
    `cluster; service web track=10s; ${up}; ${edit}; clients node1 cut; run 150s`;
  expect(play(story('skew node2'), stuck)).toEqual({broken: null});
  expect(play(story('run 1s'), stuck)).toEqual({broken: 'L11'});
});

describe('a copy that was started by hand on a frozen node', () => {
  it('stays excused if another node starts only its standby', () => {
    const story =
      `cluster nodes=3; service web class=data promotable=yes restarts=1; ${up}; boot node3; ` +
      'run 20s; ha node1 freeze --node; ha node2 freeze --node; ha node3 freeze --node; run 1s; ' +
      'die node3 web; appear node2 web; run 1s; ha node3 unfreeze --node; run 60s';
    expect(play(story)).toEqual({broken: null});
  });

  it('is not excused once another node starts the service in spite of it', () => {
    // An engine on node2 that takes each probe for "down".
    const blind: StepFunction = (engine, input, nowMs) => {
      if (engine.node !== 'node2' || input.type !== 'probe-result') {
        return engineStep(engine, input, nowMs);
      }
      const resources = input.probe.resources.map((one) => ({...one, state: 'down' as const}));
      const probe = {...input.probe, state: 'down' as const, resources};
      return engineStep(engine, {...input, probe}, nowMs);
    };
    const story =
      `cluster; service web class=data restarts=1; ${up}; ha node1 freeze --node; ` +
      'ha node2 freeze --node; run 1s; die node1 web; appear node2 web; run 1s; ' +
      'ha node1 unfreeze --node; run 60s';
    expect(play(story)).toEqual({broken: null});
    expect(play(story, blind)).toEqual({broken: 'S1'});
  });
});

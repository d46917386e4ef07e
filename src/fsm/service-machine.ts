/**
 * The state machine of one service on one node (docs/status.md). It decides every start, and so
 * every takeover: the engine proposes, and the guards below name the rules that must hold. Only a
 * transition that emits `start` leads to a permit, and no resource starts without one. The machine
 * has no timers, and its only output is `emit(intent)`.
 *
 * If an event does not fit the current state, it is ignored, and the snapshot stays the same
 * object. The engine uses this to see whether something has changed.
 */

import {assign, emit, setup, type ActorRefFrom, type SnapshotFrom} from 'xstate';
import type {ServiceState} from '../base/common/words.ts';
import type {PermitScope, Proposal, Rule, ServiceEvent, ServiceIntent} from './types.ts';

/**
 * The state that the previous daemon saved for the service: its freeze and its failure. Each is
 * null if there was none.
 */
export interface ServiceInput {
  readonly frozen: 'stop' | 'start' | null;
  readonly failed: 'start' | 'stop' | null;
}

interface ServiceContext extends ServiceInput {
  /**
   * What to do when the running start or stop has finished. A command may still change this.
   * - `rest`: nothing more.
   * - `stop`: stop the service.
   * - `fail`: go to the state START_FAILED.
   */
  readonly next: 'rest' | 'stop' | 'fail';
}

const stopped = {frozen: null, failed: null, next: 'rest'} as const;

/** A guard that checks the rules in this order. The first one that fails is the reason. */
const passes = (rules: readonly Rule[]) => ({type: 'passes', params: rules}) as const;

/**
 * The conditions of a start (docs/reference/rules.md). `first` comes last: the other nodes wait for
 * the preferred node, so that node must find its own obstacles and report them.
 */
const startRules: readonly Rule[] = [
  'allowed',
  'wanted',
  'probed',
  'fits',
  'thingsFree',
  'peersOut',
  'informed',
  'unrivalled',
  'awake',
  'copyWhole',
  'entitled',
  'steady',
  'undamped',
  'first',
];

/** What each permit needs. `issuePermit` demands the same of the request that it is given. */
export const rulesOf: Readonly<Record<PermitScope, readonly Rule[]>> = {
  service: [...startRules, 'acknowledged', 'rivalsYield', 'armed', 'room'],
  resume: ['untaken', 'simple', 'renewed', 'unchanged'],
  repair: [
    'configured',
    'unfrozen',
    'thingsFree',
    'alone',
    'peersProbed',
    'vouched',
    'unshared',
    'entitled',
    'due',
  ],
  part: ['configured', 'thingsFree', 'alone', 'vouched', 'unshared', 'entitled'],
  // Standby resources may be up on every node, so they need no ownership.
  standby: ['configured'],
  // A stop may follow a lost lease, so the other nodes are checked as for a start.
  recovery: ['untaken', 'peersOut', 'awake', 'entitled'],
};

const permits = (scope: PermitScope) =>
  ({guard: passes(rulesOf[scope]), actions: {type: 'permit', params: scope}}) as const;

export const serviceMachine = setup({
  types: {
    context: {} as ServiceContext,
    events: {} as ServiceEvent | Proposal,
    emitted: {} as ServiceIntent,
    input: {} as ServiceInput,
  },
  guards: {
    passes: ({event}, rules: readonly Rule[]) =>
      'request' in event && rules.every((rule) => event.request.passes(rule)),
    frozen: ({context}) => context.frozen !== null,
    frozenStart: ({context}) => context.frozen === 'start',
    startFailed: ({context}) => context.failed === 'start',
    stopFailed: ({context}) => context.failed === 'stop',
    mustStop: ({context}) => context.next === 'stop',
    mustFail: ({context}) => context.next === 'fail',
    probedUp: ({event}) => 'probed' in event && event.probed === 'up',
    probedDown: ({event}) => 'probed' in event && event.probed === 'down',
    clean: ({event}) => event.type === 'plan.failed' && event.clean,
    confirmed: ({event}) => event.type === 'clear' && event.confirmStopped,
    declaredUp: ({event}) => event.type === 'declare' && event.running,
    stopAsFailed: ({event}) => event.type === 'stop' && event.failed,
  },
  actions: {
    permit: emit((_, scope: PermitScope) => ({type: 'start', scope}) as const),
    stop: emit({type: 'stop'}),
    rest: assign(stopped),
    frozenAsStopped: assign({frozen: 'stop', failed: null, next: 'rest'}),
    frozenAsStarted: assign({frozen: 'start', failed: null, next: 'rest'}),
    thenStop: assign({next: 'stop'}),
    thenFail: assign({next: 'fail'}),
    thenFreezeStopped: assign({next: 'stop', frozen: 'stop'}),
    thenFreezeStarted: assign({frozen: 'start'}),
    thaw: assign({frozen: null}),
    forget: assign({failed: null}),
    thenRest: assign({next: 'rest'}),
  },
}).createMachine({
  id: 'service',
  initial: 'UNKNOWN',
  context: ({input}) => ({frozen: input.frozen, failed: input.failed, next: 'rest'}),
  on: {'start.standby': permits('standby'), 'recover': permits('recovery')},
  states: {
    /**
     * The state from the start of the daemon until the first probe. If the probe gives no clear
     * answer, the service stays in this state, and this is reported. It is also the state of a
     * suspended service, which is not probed.
     */
    UNKNOWN: {
      on: {
        'resume': {...permits('resume'), target: 'FOUND_UP'},
        'probe.done': [
          {guard: 'probedUp', target: 'FOUND_UP'},
          {guard: 'probedDown', target: 'FOUND_DOWN'},
          // The probe gave no clear result, so fall back on the state that the previous daemon
          // saved. This rule comes before `frozenStart`, because a service can be frozen and also
          // have a failed stop. FROZEN_START would then hide the failure.
          {guard: 'stopFailed', target: 'STOP_FAILED'},
          // A service that was frozen while running goes to FROZEN_START. One that was frozen while
          // stopped deliberately stays UNKNOWN, because FROZEN_STOP would tell the peers that it is
          // certainly not running.
          {guard: 'frozenStart', target: 'FROZEN_START'},
        ],
        'stop': [
          {guard: 'stopAsFailed', target: 'STOPPING', actions: ['thenFail', 'stop']},
          {target: 'STOPPING', actions: 'stop'},
        ],
        // Remember the freeze, but stay in UNKNOWN until the next probe. Going to FROZEN_STOP would
        // tell the peers that the service is down, although it may be running.
        'freeze': {actions: 'thenFreezeStarted'},
        'unfreeze': {actions: 'thaw'},
        'freeze.stop': {target: 'STOPPING', actions: ['thenFreezeStopped', 'stop']},
        // An operator has declared the state, so no probe is needed. A freeze is not changed.
        'declare': [
          {guard: 'declaredUp', target: 'FOUND_UP'},
          {target: 'FOUND_DOWN', actions: 'forget'},
        ],
        'clear': {guard: 'confirmed', target: 'FOUND_DOWN', actions: 'forget'},
      },
    },
    FOUND_UP: {
      always: [
        {guard: 'frozen', target: 'FROZEN_START', actions: 'frozenAsStarted'},
        {target: 'STARTED', actions: 'rest'},
      ],
    },
    FOUND_DOWN: {
      always: [
        {guard: 'frozen', target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        {guard: 'startFailed', target: 'START_FAILED'},
        {target: 'STOPPED', actions: 'rest'},
      ],
    },
    STOPPED: {
      on: {
        'propose': {guard: passes(startRules), target: 'START_READY'},
        'probe.done': {guard: 'probedUp', target: 'STARTED'},
        'stop.again': {target: 'STOPPING', actions: 'stop'},
        'freeze': {target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        'freeze.stop': {target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        'declare': {guard: 'declaredUp', target: 'STARTED'},
      },
    },
    START_READY: {
      on: {
        'propose': [
          {...permits('service'), target: 'STARTING'},
          // If the rules that led here still pass, keep waiting for the others, without a timeout.
          {guard: passes(startRules)},
          {target: 'STOPPED'},
        ],
        'yield': {target: 'STOPPED'},
        'stop': {target: 'STOPPED'},
        'freeze': {target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        'freeze.stop': {target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
      },
    },
    STARTING: {
      on: {
        'plan.done': [
          {guard: 'mustStop', target: 'STOPPING', actions: 'stop'},
          {guard: 'frozen', target: 'FROZEN_START', actions: 'frozenAsStarted'},
          {target: 'STARTED', actions: 'rest'},
        ],
        'plan.failed': [
          {guard: 'clean', target: 'UNDONE'},
          {target: 'STOP_FAILED', actions: 'thenFail'},
        ],
        'plan.unknown': {target: 'STOP_FAILED', actions: 'thenFail'},
        'stop': {actions: 'thenStop'},
        'freeze': {actions: 'thenFreezeStarted'},
        'unfreeze': {actions: 'thaw'},
        'freeze.stop': {actions: 'thenFreezeStopped'},
      },
    },
    UNDONE: {
      always: [
        {guard: 'frozen', target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        {guard: 'mustStop', target: 'STOPPED', actions: 'rest'},
        {target: 'START_FAILED'},
      ],
    },
    STARTED: {
      on: {
        'repair': permits('repair'),
        'start.part': permits('part'),
        'suspend': {target: 'UNKNOWN'},
        'stop': [
          {guard: 'stopAsFailed', target: 'STOPPING', actions: ['thenFail', 'stop']},
          {target: 'STOPPING', actions: 'stop'},
        ],
        // In this state, `plan.failed` means that the restart of a failed resource has failed. The
        // whole service is then stopped. If the failed restart has left behind a resource that
        // can not be stopped, the service goes to STOP_FAILED instead.
        'plan.failed': [
          {guard: 'clean', target: 'STOPPING', actions: ['thenFail', 'stop']},
          {target: 'STOP_FAILED', actions: 'thenFail'},
        ],
        'plan.unknown': {target: 'STOP_FAILED', actions: 'thenFail'},
        'freeze': {target: 'FROZEN_START', actions: 'frozenAsStarted'},
        'freeze.stop': {target: 'STOPPING', actions: ['thenFreezeStopped', 'stop']},
        // A probe has found the service down. In STARTED, the engine only passes this result on in
        // two cases: somebody has stopped the service by hand while it was frozen, or somebody has
        // moved it to another node by hand.
        'probe.done': {guard: 'probedDown', target: 'STOPPED'},
        'declare': [{guard: 'declaredUp'}, {target: 'STOPPED'}],
      },
    },
    STOPPING: {
      on: {
        'plan.done': [
          {guard: 'frozen', target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
          {guard: 'mustFail', target: 'START_FAILED'},
          {target: 'STOPPED', actions: 'rest'},
        ],
        'plan.failed': {target: 'STOP_FAILED'},
        'plan.unknown': {target: 'STOP_FAILED'},
        'freeze': {actions: 'thenFreezeStopped'},
        'unfreeze': {actions: 'thaw'},
        'freeze.stop': {actions: 'thenFreezeStopped'},
      },
    },
    START_FAILED: {
      entry: assign({failed: 'start', next: 'rest'}),
      on: {
        'clear': {target: 'STOPPED', actions: 'rest'},
        'probe.done': {guard: 'probedUp', target: 'STARTED', actions: 'rest'},
        'stop': {target: 'STOPPED', actions: 'rest'},
        'stop.again': {target: 'STOPPING', actions: ['thenFail', 'stop']},
        'freeze': {target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        'freeze.stop': {target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        'declare': [
          {guard: 'declaredUp', target: 'STARTED', actions: 'rest'},
          {target: 'STOPPED', actions: 'rest'},
        ],
      },
    },
    /**
     * The service may still run here, so no other node starts it. This state only ends after a
     * successful stop, after a probe that finds the service down, or when an operator ends it.
     */
    STOP_FAILED: {
      entry: assign({failed: 'stop'}),
      on: {
        'stop': {target: 'STOPPING', actions: 'stop'},
        'freeze': {actions: 'thenFreezeStopped'},
        'freeze.stop': {target: 'STOPPING', actions: ['thenFreezeStopped', 'stop']},
        'unfreeze': {actions: 'thaw'},
        'probe.done': {guard: 'probedDown', target: 'FOUND_STOPPED'},
        'clear': {guard: 'confirmed', target: 'FOUND_STOPPED', actions: 'thenRest'},
        'declare': [
          {guard: 'declaredUp', target: 'FOUND_UP'},
          {target: 'FOUND_STOPPED', actions: 'thenRest'},
        ],
      },
    },
    FOUND_STOPPED: {
      always: [
        {guard: 'frozen', target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        // The service was stopped because it had failed. START_FAILED keeps it from being restarted
        // here right away.
        {guard: 'mustFail', target: 'START_FAILED'},
        {target: 'STOPPED', actions: 'rest'},
      ],
    },
    FROZEN_STOP: {
      on: {
        'unfreeze': [
          {guard: 'probedUp', target: 'STARTED', actions: 'rest'},
          {guard: 'probedDown', target: 'STOPPED', actions: 'rest'},
          {target: 'UNKNOWN', actions: 'rest'},
        ],
        'probe.done': {guard: 'probedUp', target: 'FROZEN_START', actions: 'frozenAsStarted'},
        'declare': {guard: 'declaredUp', target: 'FROZEN_START', actions: 'frozenAsStarted'},
      },
    },
    FROZEN_START: {
      on: {
        'unfreeze': [
          {guard: 'probedUp', target: 'STARTED', actions: 'rest'},
          {guard: 'probedDown', target: 'STOPPED', actions: 'rest'},
          {target: 'UNKNOWN', actions: 'rest'},
        ],
        'freeze.stop': {target: 'STOPPING', actions: ['thenFreezeStopped', 'stop']},
        'probe.done': {guard: 'probedDown', target: 'FROZEN_STOP', actions: 'frozenAsStopped'},
        'declare': [{guard: 'declaredUp'}, {target: 'FROZEN_STOP', actions: 'frozenAsStopped'}],
        'start.part': permits('part'),
        'suspend': {target: 'UNKNOWN'},
      },
    },
  },
});

export type ServiceActor = ActorRefFrom<typeof serviceMachine>;
export type ServiceSnapshot = SnapshotFrom<typeof serviceMachine>;

/** Returns the name of the state, as users see it. */
export function stateOf(snapshot: ServiceSnapshot): ServiceState {
  return snapshot.value as ServiceState;
}

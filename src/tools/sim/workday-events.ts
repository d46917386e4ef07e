/** The events of a workday: faults that last until they are repaired, and the operator's chores. */

import {serviceClasses} from '../../config/types.ts';
import type {Chance} from '../../base/common/chance.ts';
import type {Action} from './actions.ts';
import type {Edit} from './files.ts';
import type {ClusterShape} from './shape.ts';

export interface Day {
  readonly chance: Chance;
  readonly shape: ClusterShape;
  readonly nodes: readonly string[];
  /** The nodes whose daemon an event has ended. */
  readonly away: Set<string>;
  /** The names of the services in the newest files. */
  services: readonly string[];
  /** By how much the edits so far have multiplied the dead times. */
  timesFactor: number;
}

export type Event = (day: Day) => {
  /** What happens now. A number is a pause, in ms. */
  readonly now: readonly (Action | number)[];
  /** What a later event may do to repair or finish it. */
  readonly repair?: readonly Action[];
};

/** Mostly a node whose daemon runs. The first one has the services, so it is picked most often. */
function nodeOf({chance, nodes, away}: Day): string {
  const present = nodes.filter((node) => !away.has(node));
  const some = present.length > 0 && chance.percent(90) ? present : nodes;
  return chance.percent(25) ? some[0]! : chance.pick(some);
}

/** Notes which daemons these steps end or start. */
export function notePresence({away}: Day, steps: readonly (Action | number)[]): void {
  for (const step of steps) {
    if (typeof step === 'number') continue;
    if (step.verb === 'boot' || step.verb === 'start-daemon') away.delete(step.node);
    else if (step.verb === 'crash' || step.verb === 'kill-daemon') away.add(step.node);
    else if (step.verb === 'ha' && step.command.startsWith('shutdown')) away.add(step.node);
  }
}

function serviceOf({chance, services, shape}: Day): string {
  return services.length === 0 ? shape.services[0]!.name : chance.pick(services);
}

function othersOf({nodes}: Day, node: string): readonly string[] {
  return nodes.filter((other) => other !== node);
}

function links(verb: 'cut' | 'heal', node: string): readonly Action[] {
  return [
    {verb, link: '*', from: node, to: '*'},
    {verb, link: '*', from: '*', to: node},
  ];
}

/** The paths of a node to the shared disks and to etcd. */
function leases({shape}: Day, node: string, works: boolean): readonly Action[] {
  return [
    ...(shape.disks > 0
      ? [{verb: 'disk', node, disk: '*', mode: works ? 'ok' : 'eio'} as const]
      : []),
    ...(shape.etcd === true ? [{verb: 'etcd', node, mode: works ? 'ok' : 'hang'} as const] : []),
  ];
}

function lasting(verb: 'crash' | 'kill-daemon' | 'pause' | 'suspend'): Event {
  const back = (
    {'crash': 'boot', 'kill-daemon': 'start-daemon', 'pause': 'resume', 'suspend': 'wake'} as const
  )[verb];
  return (day) => {
    const node = nodeOf(day);
    return {now: [{verb, node}], repair: [{verb: back, node}]};
  };
}

const split: Event = (day) => {
  const node = nodeOf(day);
  return {now: links('cut', node), repair: links('heal', node)};
};

const loseLease: Event = (day) => {
  const node = nodeOf(day);
  return {now: leases(day, node, false), repair: leases(day, node, true)};
};

const isolate: Event = (day) => {
  const node = nodeOf(day);
  return {
    now: [...links('cut', node), ...leases(day, node, false)],
    repair: [...links('heal', node), ...leases(day, node, true)],
  };
};

/** The links fail, and then one node after the other is without its lease for a while. */
const crumble: Event = (day) => ({
  now: [
    ...links('cut', '*'),
    ...[nodeOf(day), nodeOf(day)].flatMap((node) => [
      ...leases(day, node, false),
      day.chance.between(5_000, 45_000),
      ...leases(day, node, true),
      day.chance.between(5_000, 45_000),
    ]),
  ],
  repair: links('heal', '*'),
});

const fillState: Event = (day) => {
  const node = nodeOf(day);
  const restart: readonly Action[] = [
    {verb: 'kill-daemon', node},
    {verb: 'start-daemon', node},
  ];
  return {
    now: [{verb: 'storage', node, mode: 'full'}, 3_000, ...(day.chance.percent(50) ? restart : [])],
    repair: [{verb: 'storage', node, mode: 'ok'}],
  };
};

const breakStop: Event = (day) => {
  const script = {
    verb: 'script',
    node: nodeOf(day),
    service: serviceOf(day),
    action: 'stop',
  } as const;
  const mode = day.chance.pick(['slow', 'slow', 'fail', 'hang'] as const);
  return {now: [{...script, mode}], repair: [{...script, mode: 'ok'}]};
};

/** The application ends, and does not start on that node any more. */
const breakApplication: Event = (day) => {
  const where = {node: nodeOf(day), service: serviceOf(day)};
  const script = {verb: 'script', ...where, action: 'start'} as const;
  return {
    now: [
      {...script, mode: 'fail'},
      {verb: 'die', ...where},
    ],
    repair: [{...script, mode: 'ok'}],
  };
};

const breakCheck: Event = (day) => {
  const probe = {verb: 'probe-answers', node: nodeOf(day), service: serviceOf(day)} as const;
  const mode = day.chance.pick(['down', 'down', 'unknown'] as const);
  return {now: [{...probe, mode}], repair: [{...probe, mode: 'ok'}]};
};

export function troubles({watchdogMs = 0, virtual}: ClusterShape): readonly Event[] {
  // A hardware watchdog does not pause with its machine.
  const suspend = watchdogMs === 0 || virtual === true ? [lasting('suspend')] : [];
  const ofNodes = [
    lasting('crash'),
    lasting('kill-daemon'),
    lasting('pause'),
    ...suspend,
    fillState,
  ];
  const ofPaths = [split, split, loseLease, loseLease, isolate, isolate, crumble];
  return [...ofNodes, ...ofPaths, breakStop, breakApplication, breakCheck];
}

/** In `percent` of the cases, `second` follows `first` at once. */
function followed(first: Event, percent: number, second: Event): Event {
  return (day) => {
    const one = first(day);
    if (!day.chance.percent(percent)) return one;
    notePresence(day, one.now);
    const other = second(day);
    return {
      now: [...one.now, day.chance.between(2_000, 25_000), ...other.now],
      repair: [...(other.repair ?? []), ...(one.repair ?? [])],
    };
  };
}

function oneOf(...events: readonly Event[]): Event {
  return (day) => day.chance.pick(events)(day);
}

/** An edit on one node. The other nodes reload at once, or when a later event finishes the job. */
function editing(draw: (day: Day) => readonly Edit[]): Event {
  return (day) => {
    const node = day.chance.pick(day.nodes);
    const edits = draw(day).map((edit): Action => ({verb: 'edit', node, edit}));
    const rest = othersOf(day, node).map((other): Action => ({verb: 'reload', node: other}));
    return day.chance.percent(40) ? {now: [...edits, 1_000, ...rest]} : {now: edits, repair: rest};
  };
}

const editMedia = editing(({chance}) =>
  chance.pick([[{key: 'ports'}], [{key: 'disks'}], [{key: 'ports'}, {key: 'disks'}]] as const),
);

const editClass = editing((day) => [
  {
    key: 'class',
    service: serviceOf(day),
    to: day.chance.pick([...serviceClasses, 'exclusive', 'data'] as const),
  },
]);

const editTimes = editing((day) => {
  // The times of a majority follow from the dead time, and this edit leaves them as they are.
  if (day.shape.quorum !== undefined || day.chance.percent(60)) {
    return [{key: 'timeout', service: serviceOf(day)}];
  }
  const factor = day.timesFactor === 1 ? 2 : 0.5;
  day.timesFactor *= factor;
  return [{key: 'times', factor}];
});

/** Renames or removes the last service, which no other service refers to. */
const editName = editing((day) => {
  const service = day.services.at(-1);
  if (service === undefined) return [];
  const to = day.chance.percent(80) ? [`${service}b`] : [];
  day.services = [...day.services.slice(0, -1), ...to];
  return [to[0] === undefined ? {key: 'remove', service} : {key: 'rename', service, to: to[0]}];
});

const move: Event = (day) => {
  const verb = day.chance.pick(['switch', 'switch', 'restart', 'takeover']);
  const command = `${verb} ${serviceOf(day)}`;
  return {now: [{verb: 'ha', node: nodeOf(day), command}]};
};

const stop: Event = (day) => {
  const [node, service] = [nodeOf(day), serviceOf(day)];
  return {
    now: [{verb: 'ha-all', node, command: `stop ${service}`}],
    repair: [{verb: 'ha', node, command: `start ${service}`}],
  };
};

const freeze: Event = (day) => {
  const node = nodeOf(day);
  const what = day.chance.pick([serviceOf(day), '--node', '--all']);
  const verb = what === '--node' ? 'ha' : 'ha-all';
  return {
    now: [{verb, node, command: `freeze ${what}`}],
    repair: [{verb, node, command: `unfreeze ${what}`}],
  };
};

function confirm(day: Day, node: string, words: string): readonly Action[] {
  const command = `confirm-dead ${node}${words}`;
  return othersOf(day, node).map((other) => ({verb: 'ha', node: other, command}));
}

/** A node is lost, and the operator confirms that. */
const bury: Event = (day) => {
  const node = nodeOf(day);
  return {
    now: [{verb: 'crash', node}, 12_000, ...confirm(day, node, '')],
    repair: [{verb: 'boot', node}],
  };
};

const confirmUnchecked: Event = (day) => ({now: confirm(day, nodeOf(day), ' --unchecked')});

/** The daemon shuts down. It comes back at once, or when a later event starts it. */
const leave: Event = (day) => {
  const node = nodeOf(day);
  const command = day.chance.percent(75) ? 'shutdown' : 'shutdown --keep';
  const now = [{verb: 'ha', node, command}, 5_000] as const;
  const repair = [{verb: 'start-daemon', node}] as const;
  return day.chance.percent(50) ? {now: [...now, ...repair]} : {now, repair};
};

const rebuild: Event = (day) => {
  const {chance} = day;
  const node = chance.pick(day.nodes);
  const how: Action = chance.percent(50)
    ? {verb: 'reinstall', node}
    : {verb: 'restore', node, ageMs: chance.between(5_000, 120_000)};
  const goodbye = chance.percent(50)
    ? ([{verb: 'ha', node, command: 'shutdown'}, 5_000] as const)
    : [];
  return {now: [...goodbye, {verb: 'crash', node}, 5_000, how, {verb: 'boot', node}]};
};

const clone: Event = (day) => {
  const node = nodeOf(day);
  const end: Action = {verb: day.chance.percent(70) ? 'clone-leaves' : 'clone-crashes', node};
  if (day.chance.percent(50)) return {now: [{verb: 'clone', node}], repair: [end]};
  return {now: [{verb: 'clone', node}, day.chance.between(6_000, 30_000), end]};
};

const copyDisks: Event = (day) => ({now: [{verb: 'copy-disks', node: day.chance.pick(day.nodes)}]});

const edit = oneOf(editMedia, editClass, editTimes, editName);
/** What a freeze is typed for. */
const maintenance = oneOf(loseLease, loseLease, isolate, lasting('kill-daemon'));

export const chores: readonly Event[] = [
  editMedia,
  editClass,
  followed(isolate, 100, oneOf(editClass, editClass, edit, freeze)),
  followed(editTimes, 30, leave),
  followed(editName, 30, move),
  move,
  stop,
  followed(stop, 100, oneOf(rebuild, leave)),
  freeze,
  followed(freeze, 100, maintenance),
  followed(leave, 100, followed(freeze, 100, maintenance)),
  bury,
  followed(bury, 100, followed(edit, 70, leave)),
  followed(split, 100, oneOf(confirmUnchecked, confirmUnchecked, edit)),
  confirmUnchecked,
  rebuild,
  clone,
  followed(copyDisks, 50, split),
];

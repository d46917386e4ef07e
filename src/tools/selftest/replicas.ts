/**
 * Trials of arrays and of DRBD. Their probes mix up two things that a trial must keep apart: a copy
 * that is old or suspended, and a word that ha does not know.
 */

import {
  isRestored,
  isRestoring,
  stageOf,
  type CloneSession,
} from '../../drivers/array/rules/clone-sessions.ts';
import {wordsUnknown} from '../../drivers/array/rules/decide-parts.ts';
import {groupIn} from '../../drivers/array/rules/find-group.ts';
import {createArrayClient, type ArrayAccessor} from '../../drivers/array/io/array-client.ts';
import {arrayQuestions} from '../../drivers/array/io/array-questions.ts';
import {linkStateOf} from '../../drivers/array/rules/read-links.ts';
import {wordOf} from '../../drivers/array/rules/srdf-pairs.ts';
import type {ResourceOf} from '../../drivers/types.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {lookAt} from '../../drivers/disk/drbd/drbdadm.ts';
import {describeDrbd, isConnected} from '../../drivers/disk/drbd/judge.ts';
import {look as lookAtClones} from '../../drivers/array/symclone/driver.ts';
import {look as lookAtPairs} from '../../drivers/array/symsrdfs/driver.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {contextOf, verdict, type Called, type Verdict} from './trial.ts';
import {begun} from '../../drivers/kit/context.ts';

export interface Subject<Resource = ResourceConfig> {
  readonly config: ClusterConfig;
  readonly node: NodeName;
  readonly root: string;
  readonly service: ServiceConfig;
  readonly resource: Resource;
}

/** Null for a resource of another type. */
export function askReplica(subject: Subject, calls: Called[]): Promise<Verdict> | null {
  const {resource} = subject;
  if (resource.encap) return null;
  if (resource.type === 'sync.hp3par') return askArray({...subject, resource}, calls);
  if (resource.type === 'sync.symclone') return askClones({...subject, resource});
  if (resource.type === 'sync.symsrdfs') return askPairs({...subject, resource});
  return resource.type === 'disk.drbd' ? askDrbd({...subject, resource}) : null;
}

function orderOf<Resource>({node, root, service, resource}: Subject<Resource>) {
  return {host: {node, root}, resource, context: begun(contextOf(service))};
}

/** The array's own client is a program of this host, so its calls are noted already. */
function noting(client: ArrayAccessor, calls: Called[]): ArrayAccessor {
  if (client.config.access.method === 'cli') return client;
  return {
    ...client,
    async ask(words, bounds) {
      const reply = await client.ask(words, bounds);
      const command = words.join(' ');
      if (reply.kind !== 'answered') calls.push({command, exit: null, answer: reply.why});
      else calls.push({command, exit: reply.code, answer: reply.stderr + reply.stdout});
      return reply;
    },
  };
}

/** Asks what a start asks of this node's array: the group, and the links to its target. */
async function askArray(
  {config, service, resource: {here, others}}: Subject<ResourceOf<'sync.hp3par'>>,
  calls: Called[],
): Promise<Verdict> {
  const array = config.arrays.find(({name}) => name === here.array);
  if (array === undefined) return ['not-tried', `there is no [array#${here.array}]`];
  if (array.access.method === 'ssh' && array.access.hostKey === null) {
    return ['not-tried', `its host key is not saved yet. Type: ha array check ${array.name}`];
  }
  const client = noting(createArrayClient(array, {service: service.name}), calls);
  // A proxy allows only the question for one group.
  const questions = arrayQuestions(client, array.access.method === 'proxy' ? here.group : null);
  const {signal} = contextOf(service);
  try {
    const targets = others.map((one) => one.array);
    const sight = groupIn(await questions.groups(0, signal), {name: here.group, targets});
    if (sight.kind === 'missing') return verdict(false, `${here.group} is not listed`);
    if (sight.kind !== 'group') return verdict(false, sight.why);
    const odd = wordsUnknown(sight.group, here.array);
    if (odd !== null) return verdict(false, odd.text);
    const {role, target} = sight.group;
    const links = await questions.links(signal);
    if (!links.ok) return verdict(false, links.error);
    const state = linkStateOf(links.value, target);
    const found = `${here.group} is ${role.text}; the state of the links to ${target} is ${state}`;
    return verdict(state !== 'unknown', found);
  } finally {
    client.close();
  }
}

const isKnownClone = (one: CloneSession): boolean =>
  stageOf(one) !== 'other' || isRestoring(one) || isRestored(one);

async function askClones(subject: Subject<ResourceOf<'sync.symclone'>>): Promise<Verdict> {
  const sessions = await lookAtClones(orderOf(subject));
  if (typeof sessions === 'string') return verdict(false, sessions);
  const odd = sessions.find((one) => !isKnownClone(one));
  if (odd !== undefined) {
    return verdict(false, `${odd.target} is ${odd.state || 'not in a clone session'}`);
  }
  const undated = sessions.find(({changedMs}) => changedMs === null);
  if (undated !== undefined) return verdict(false, `${undated.target} has no readable time`);
  return verdict(true, sessions.map(({target, state}) => `${target} is ${state}`).join(', '));
}

/** The states for which `decideSrdf` has a rule. */
const pairStates = 'synchronized syncinprog partitioned suspended split failedover'.split(' ');

async function askPairs(subject: Subject<ResourceOf<'sync.symsrdfs'>>): Promise<Verdict> {
  const sight = await lookAtPairs(orderOf(subject));
  if (typeof sight === 'string') return verdict(false, sight);
  const {side, mode, state, writable} = sight;
  if (side === null) return verdict(false, 'the type of the group is neither RDF1 nor RDF2');
  if (writable === null) return verdict(false, 'it is not known if the devices are writable');
  return verdict(pairStates.includes(wordOf(sight)), `${side}, ${mode}/${state}`);
}

/** The names in `drbd_strings.c` of DRBD. */
const diskStates = [
  'Diskless',
  'Attaching',
  'Detaching',
  'Failed',
  'Negotiating',
  'Inconsistent',
  'Outdated',
  'DUnknown',
  'Consistent',
  'UpToDate',
];

async function askDrbd(subject: Subject<ResourceOf<'disk.drbd'>>): Promise<Verdict> {
  const {name} = subject.resource;
  const reading = await lookAt(orderOf(subject));
  if (typeof reading === 'string') return verdict(false, reading);
  if (reading === null) return ['not-tried', `${name} is not set up here`];
  const {role, volumes, peers} = reading;
  const near = peers.filter(isConnected);
  const isRead =
    volumes.length > 0 &&
    peers.every(({connection}) => connection !== null) &&
    [role, ...near.map((peer) => peer.role)].every((one) =>
      /^(?:Prim|Second)ary$/.test(one ?? ''),
    ) &&
    [...volumes, ...near.flatMap(({copies}) => copies)].every(({disk}) =>
      diskStates.includes(disk ?? ''),
    );
  return verdict(isRead, describeDrbd(name, reading));
}

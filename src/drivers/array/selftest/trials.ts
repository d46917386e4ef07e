/** What `ha selftest` asks of arrays. A copy that is old or suspended is no difference. */

import {contextOf, orderOf, verdict} from '../../../tools/selftest/trial.ts';
import type {Called, Subject, Verdict} from '../../../tools/selftest/trial.ts';
import type {ResourceOf} from '../../types.ts';
import {createArrayClient, type ArrayAccessor} from '../io/array-client.ts';
import {arrayQuestions} from '../io/array-questions.ts';
import {isRestored, isRestoring, stageOf, type CloneSession} from '../rules/clone-sessions.ts';
import {wordsUnknown} from '../rules/decide-parts.ts';
import {groupIn} from '../rules/find-group.ts';
import {linkStateOf} from '../rules/read-links.ts';
import {wordOf} from '../rules/srdf-pairs.ts';
import {look as lookAtClones} from '../symclone/driver.ts';
import {look as lookAtPairs} from '../symsrdfs/driver.ts';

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
export async function askArray(
  {config, service, resource: {here, others}}: Subject<ResourceOf<'sync.hp3par'>>,
  calls: Called[],
): Promise<Verdict> {
  const array = config.arrays.find(({name}) => name === here.array);
  if (array === undefined) return ['not-tried', `there is no [array#${here.array}]`];
  if (array.access.method === 'ssh' && array.access.hostKey === null) {
    return ['not-tried', `its host key is not saved yet. Run: ha array check ${array.name}`];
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

export async function askClones(subject: Subject<ResourceOf<'sync.symclone'>>): Promise<Verdict> {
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

export async function askPairs(subject: Subject<ResourceOf<'sync.symsrdfs'>>): Promise<Verdict> {
  const sight = await lookAtPairs(orderOf(subject));
  if (typeof sight === 'string') return verdict(false, sight);
  const {side, mode, state, writable} = sight;
  if (side === null) return verdict(false, 'the type of the group is neither RDF1 nor RDF2');
  if (writable === null) return verdict(false, 'it is not known if the devices are writable');
  return verdict(pairStates.includes(wordOf(sight)), `${side}, ${mode}/${state}`);
}

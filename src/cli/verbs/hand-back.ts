/** `ha config remove --hand-back`: asks each node to leave its copy to the system's own start. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {HandedBack} from '../../base/common/hand-back.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {copyOn, copyText, isReached} from '../../operator/status/copy-states.ts';
import {refuse, say} from '../apply/edits.ts';
import {ask, askView} from '../ask-daemon/ask.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import type {Invocation} from '../command-line/invocation.ts';

interface Answer extends HandedBack {
  readonly node: NodeName;
}

/** A node waits for the end of its server. */
const silenceMs = 120_000;

/** Changes nothing. Returns what each living node would do, or the exit code of a refusal. */
export async function planHandBack(
  invocation: Invocation,
  name: string,
): Promise<readonly Answer[] | number> {
  const view = await needDaemon(invocation, () => askView(invocation, name));
  if (typeof view === 'number') return view;
  const no = (message: string, hint: string): number =>
    refuse(invocation, {message, hint}, exitCodes.unsafe);
  const service = view.services.find((one) => one.name === name);
  if (service === undefined) return no(`the daemon does not know ${name}`, 'Run: ha apply');
  const living = service.nodes.filter((node) => isReached(view, node));
  const asked = living.map((node) => askNode(invocation, {node, name, dryRun: true}));
  const answers = (await Promise.all(asked)).flat();
  const plain = 'To remove the service and leave its data as it is, omit --hand-back.';
  const refused = answers.find(({role}) => role === 'refused');
  if (refused !== undefined) return no(`${refused.node}: ${refused.text}`, plain);
  if (answers.length === 0) return no(`${name} has no data that needs to be handed back`, plain);
  const writers = new Set(answers.filter(({role}) => role === 'primary').map(({node}) => node));
  const first = 'Start the service once, then repeat this command.';
  const start = `${first} To start it, run: ha start ${name}`;
  const [writer] = writers;
  if (writer === undefined)
    return no('no reachable node has the most recently written data', start);
  if (writers.size > 1)
    return no(`${[...writers].join(' and ')} may have the most recent writes`, start);
  const copy = copyOn(service, writer);
  if (copy !== undefined && copy.word !== 'complete')
    return no(`the replica on ${writer} is ${copyText(copy)}`, start);
  const absent = service.nodes.filter((node) => !living.includes(node));
  const text = 'it is unreachable, so its data is unchanged. Do not let it start as a primary';
  return [...answers, ...absent.map((node) => ({node, role: 'none', text}) as const)];
}

/** The service must be stopped. Returns null, or the exit code of a failure. */
export async function handBack(invocation: Invocation, name: string): Promise<number | null> {
  // It may have moved since the first plan.
  const plan = await planHandBack(invocation, name);
  if (typeof plan === 'number') return plan;
  // The primary is last, so it is not released while another copy might still write.
  const nodes = new Set(
    ['standby', 'primary'].flatMap((role) =>
      plan.filter((one) => one.role === role).map(({node}) => node),
    ),
  );
  for (const {node, text} of plan) if (!nodes.has(node)) say(invocation, `${node}: ${text}`);
  for (const node of nodes) {
    for (const {role, text} of await askNode(invocation, {node, name, dryRun: false})) {
      const result = `${name} was stopped, but not removed.`;
      const hint = `${result} Fix the problem, then repeat this command.`;
      if (role === 'refused')
        return refuse(invocation, {message: `${node}: ${text}`, hint}, exitCodes.failed);
      say(invocation, `${node}: ${text}`);
    }
  }
  return null;
}

async function askNode(
  invocation: Invocation,
  {node, name, dryRun}: {readonly node: NodeName; readonly name: string; readonly dryRun: boolean},
): Promise<readonly Answer[]> {
  const question = {op: 'hand-back', node, service: name as ServiceName, dryRun} as const;
  const answer = await ask(invocation, question, {silenceMs});
  if (!answer.ok) return [{node, role: 'refused', text: answer.error.message}];
  const {exit, text, data} = answer.value;
  if (exit === exitCodes.done && Array.isArray(data))
    return (data as readonly HandedBack[]).map((one) => ({node, ...one}));
  const why = exit === exitCodes.usage ? 'its release is too old for this' : text;
  return [{node, role: 'refused', text: why || `it does not know ${name}`}];
}

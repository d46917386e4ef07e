/**
 * `ha import patroni --handover` pauses Patroni, and has each node's daemon stop it and restart
 * PostgreSQL (see drivers/app/postgresql/retire-patroni.ts). The command keeps no state. It looks
 * at what each node has already done, so it can be repeated after an interruption.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {HandoverState, HandoverStep} from '../../../base/common/handover.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {realPath} from '../../../base/host/local-files.ts';
import {Deadline} from '../../../base/os/deadline.ts';
import {refuse, say} from '../../../cli/apply/edits.ts';
import {ask, askPart, askView, viewOf} from '../../../cli/ask-daemon/ask.ts';
import {confirm} from '../../../cli/ask-daemon/confirm.ts';
import {needDaemon} from '../../../cli/ask-daemon/need-daemon.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import type {ServiceView} from '../../../state/view-services.ts';
import {askPatroni} from '../io/patroni-api.ts';
import {readSettings} from '../io/read-patroni.ts';
import {serviceNameOf} from '../patroni/convert.ts';
import {whyNotReady, whyNotStoppable, type NodeState} from '../patroni/handover-rules.ts';
import {membersIn} from '../patroni/members.ts';
import {textAt, type Tree} from '../patroni/yaml.ts';

const limitMs = {step: 160_000, pause: 90_000, start: 120_000};
const pollMs = 250;
const again = 'Correct that, and run this command again.';

interface Job {
  readonly invocation: Invocation;
  readonly service: ServiceView;
  /** Patroni's configuration, or the reason why it cannot be read. */
  readonly settings: Tree | string;
}

export async function handOver(invocation: Invocation, path: string | null): Promise<number> {
  const no = (message: string, hint = `This command has changed nothing. ${again}`): number =>
    refuse(invocation, {message, hint}, exitCodes.unsafe);
  const read = await readSettings(path);
  const unreadable = (why: string): number => {
    invocation.world.stderr.write(`ha: ${why}\n`);
    return exitCodes.failed;
  };
  // Once Patroni has stopped here, its file may not be found. It is only needed to pause Patroni.
  if (!read.ok && path !== null) return unreadable(read.error);
  const settings = read.ok ? read.value.settings : read.error;
  const view = await needDaemon(invocation, () => askView(invocation));
  if (typeof view === 'number') return view;
  const databases = view.services.filter(({instances}) => instances.some(({role}) => role));
  if (typeof settings === 'string' && databases.length !== 1) return unreadable(settings);
  const name = typeof settings === 'string' ? null : serviceNameOf(settings);
  const service =
    databases.length === 1 ? databases[0] : databases.find((one) => one.name === name);
  if (service === undefined)
    return no(`the daemon has no PostgreSQL service ${name}`, 'Run ha import patroni first.');
  const job = {invocation, service, settings};
  const states = await runStep(job, 'look', service.nodes);
  // The node may run several Patroni clusters, and the wrong one must not be paused.
  const own = states.find(({node}) => node === view.node)?.data;
  const data = typeof settings === 'string' ? null : textAt(settings, 'postgresql.data_dir');
  if (own && data && (await realPath(own)) !== (await realPath(data)))
    return no(`${service.name} has its data in ${own}, but this Patroni runs ${data}`);
  const isDone = ({patroni, server}: NodeState): boolean =>
    patroni === 'stopped' && (server === 'adopted' || server === 'stopped');
  if (states.every(isDone) && states.some(({server}) => server === 'adopted'))
    return awaitStart(job);
  if (typeof settings === 'string' && !hasBegun(states)) return unreadable(settings);
  const cluster = typeof settings === 'string' ? null : await askPatroni(settings, '/cluster');
  const members = cluster?.ok ? membersIn(cluster.value) : [];
  const obstacle = whyNotStoppable(states, members) ?? whyNotReady(view, service);
  if (obstacle !== null) return no(obstacle);
  for (const state of states) say(invocation, planLine(state));
  const warning =
    'Patroni will be stopped and disabled on all nodes, and PostgreSQL will restart ' +
    `once. Clients of ${service.name} lose their connections.`;
  const refusal = await confirm(invocation, {flag: 'yes', warning});
  if (refusal !== null || invocation.flags['dry-run'] === true) return refusal ?? exitCodes.done;
  const failure = await retirePatroni(job, states);
  if (failure === null) return awaitStart(job);
  const hint =
    !failure.hasBegunStop && (await resumePatroni(job, states))
      ? `Patroni has been resumed, and is in charge again. ${again}`
      : `${again} Until then there may be no automatic failover. To keep Patroni instead, ` +
        'see "Back to Patroni" in docs/migration.md.';
  return refuse(invocation, {message: failure.why, hint}, exitCodes.failed);
}

/** Undoes the pause that this command has made. Returns true if Patroni has accepted that. */
async function resumePatroni({settings}: Job, before: readonly NodeState[]): Promise<boolean> {
  if (typeof settings === 'string' || before.some(({patroni}) => patroni !== 'active'))
    return false;
  return (await askPatroni(settings, '/config', {pause: null})).ok;
}

/** True if an earlier run has paused Patroni everywhere, and has stopped it on some node. */
function hasBegun(states: readonly NodeState[]): boolean {
  const all = states.map(({patroni}) => patroni);
  return all.includes('stopped') && !all.includes('active');
}

function planLine({node, patroni, server, units}: NodeState): string {
  const where =
    `${node}: Patroni is ${patroni}, and PostgreSQL is ` +
    `${server === 'primary' ? 'the primary' : server === 'standby' ? 'a standby' : server}.`;
  if (units.length > 0) return `${where} ha disables ${units.join(', ')}.`;
  if (patroni === 'stopped') return where;
  return `${where} No systemd unit runs Patroni, so disable whatever else starts it.`;
}

interface Failure {
  readonly why: string;
  readonly hasBegunStop?: boolean;
}

/** Returns the failure, or null once all servers have been told to stop. */
async function retirePatroni(job: Job, before: readonly NodeState[]): Promise<Failure | null> {
  const {invocation, service, settings} = job;
  const isActive = ({patroni}: NodeState): boolean => patroni === 'active';
  let states = before;
  if (states.some(isActive) && typeof settings !== 'string') {
    say(invocation, 'Pausing Patroni.');
    const paused = await askPatroni(settings, '/config', {pause: true});
    if (!paused.ok)
      return {why: `Patroni cannot be paused (${paused.error}). Run patronictl pause --wait.`};
  }
  // The roles are read again, because they may have changed before the pause.
  const deadline = Deadline.in(limitMs.pause);
  do {
    await sleep(pollMs);
    states = await runStep(job, 'look', service.nodes);
  } while (
    states.some(isActive) &&
    states.every((one) => one.obstacle === null) &&
    deadline.leftMs > 0
  );
  const obstacle = whyNotStoppable(states, []);
  if (obstacle !== null) return {why: obstacle};
  const primaries = states.filter(({server}) => server === 'primary').map(({node}) => node);
  const others = service.nodes.filter((node) => !primaries.includes(node));
  const steps = [
    ['prepare', primaries, 'Running a checkpoint'],
    ['prepare', others, 'Running a checkpoint'],
    ['stop', others, 'Disabling and stopping Patroni'],
    ['stop', primaries, 'Disabling and stopping Patroni, and restarting PostgreSQL'],
  ] as const;
  for (const [step, nodes, title] of steps.filter((one) => one[1].length > 0)) {
    say(invocation, `${title} on ${nodes.join(', ')}.`);
    const failed = (await runStep(job, step, nodes)).find((one) => one.obstacle !== null);
    if (failed !== undefined)
      return {why: `${failed.node}: ${failed.obstacle}`, hasBegunStop: step === 'stop'};
  }
  return null;
}

function runStep(
  {invocation, service}: Job,
  step: HandoverStep,
  nodes: readonly NodeName[],
): Promise<readonly NodeState[]> {
  return Promise.all(
    nodes.map(async (node): Promise<NodeState> => {
      const question = {op: 'hand-over', node, service: service.name, step} as const;
      const answer = await ask(invocation, question, {silenceMs: limitMs.step});
      const data = answer.ok ? answer.value.data : null;
      if (Array.isArray(data) && data.length === 1) return {node, ...(data[0] as HandoverState)};
      const why = answer.ok ? answer.value.text : answer.error.message;
      const obstacle =
        why || `${service.name} must have exactly one section of type postgresql there.`;
      return {node, data: '', patroni: 'active', server: 'stopped', units: [], obstacle};
    }),
  );
}

async function awaitStart({invocation, service: {name}}: Job): Promise<number> {
  const deadline = Deadline.in(limitMs.start);
  while (deadline.leftMs > 0) {
    const answer = await askPart(invocation, {node: null, about: name});
    const service = answer.ok
      ? viewOf(answer.value)?.services.find((one) => one.name === name)
      : null;
    const primary = service?.instances.find(({state}) => state === 'STARTED');
    if (primary !== undefined) {
      say(
        invocation,
        `ha now manages ${name}, and the primary runs on ${primary.node}. Next: ha status`,
      );
      return exitCodes.done;
    }
    await sleep(pollMs);
  }
  const message = `Patroni has been stopped, but ${name} has not started yet`;
  return refuse(
    invocation,
    {message, hint: `Run ha explain ${name} to see why.`},
    exitCodes.timeout,
  );
}

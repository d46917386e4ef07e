/**
 * The driver for resource agents of the Open Cluster Framework (OCF RA API 1.0 and 1.1). Agents are
 * called as Pacemaker calls them: with the parameters in the environment, and the action as the
 * only argument. After a start or stop, a probe must confirm the result.
 */

import {mkdir} from 'node:fs/promises';
import type {OcfResource} from './type.ts';
import type {Driver, ProbeOutcome, StepOutcome} from '../../../failover/types.ts';
import {isSecretName} from '../../../base/common/secret-names.ts';
import {shellWord} from '../../../base/common/shell-word.ts';
import {call, withRest, type DriverHost} from '../../kit/call.ts';
import type {RunResult} from '../../../base/host/run.ts';
import {ocfSentence, ocfUnimplemented, ocfVerdict} from './codes.ts';
import {outcomeOf} from '../../kit/outcome.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {notReady} from '../../kit/ready/answers.ts';
import {programReady} from '../../kit/ready/programs.ts';
import {system} from '../../../base/os/system.ts';
import type {AgentNews, AgentNotice} from '../../../base/common/agent-news.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {Action, AgentPorts, Order} from './promotable/agent.ts';
import {Instance} from './promotable/instance.ts';
import {cloneVariables, instanceName, meta, type Variables} from './variables.ts';

interface OcfDriver extends Driver<OcfResource> {
  /** Answers the instance of a promotable resource on another node. */
  hear(resource: OcfResource, service: ServiceConfig, news: AgentNews): Promise<readonly string[]>;
  close(): void;
}

export function createOcfDriver(host: DriverHost): OcfDriver {
  const agents = new OcfAgents(host);
  const instances = new Map<string, Instance>();
  const instanceFor = (resource: OcfResource, service: ServiceConfig): Instance => {
    const name = instanceName(service, resource);
    if (!instances.has(name)) instances.set(name, new Instance(agents, name));
    return instances.get(name)!;
  };
  const act =
    (action: 'start' | 'stop'): OcfDriver['start'] =>
    (resource, context) =>
      resource.part === undefined
        ? agents[action]({resource, context})
        : instanceFor(resource, context.service).act({resource, context}, verbOf(resource, action));
  return {
    type: 'app.ocf',
    label: ({provider, agent}) => `ocf:${provider}:${agent}`,
    describe: (resource, action) => [
      commandLine(agents.pathOf(resource), resource, verbOf(resource, action)),
    ],
    probe: (resource, context) =>
      (resource.part ? instanceFor(resource, context.service) : agents).probe({resource, context}),
    async ready(resource, context) {
      const found = await agents.ready({resource, context});
      if (resource.part !== 'instance' || found.word === 'not-ready') return found;
      return instanceFor(resource, context.service).ready({resource, context});
    },
    start: act('start'),
    stop: act('stop'),
    hear(resource, service, news) {
      const instance = instanceFor(resource, service);
      return instance.hear(instance.unasked({resource, context: {service}}), news);
    },
    close() {
      for (const instance of instances.values()) instance.close();
    },
  };
}

function verbOf({part}: OcfResource, action: 'start' | 'stop'): AgentNotice['operation'] {
  return part === 'primary' ? ({start: 'promote', stop: 'demote'} as const)[action] : action;
}

/** What each action is for the daemon's records, logs and cgroups. */
const callKinds = {
  'start': 'start',
  'promote': 'start',
  'stop': 'stop',
  'demote': 'stop',
  'monitor': 'status',
  'notify': 'status',
  'meta-data': 'status',
} as const;

/** The command line as a person would type it, with passwords hidden. */
function commandLine(path: string, resource: OcfResource, action: string): string {
  const variables = [...resource.parameters].map(
    ([name, value]) => `OCF_RESKEY_${name}=${isSecretName(name) ? '***' : shellWord(value)}`,
  );
  return [...variables, path, action].join(' ');
}

/** Time limit for `meta-data`, ms. The agent only prints text. */
const metadataMsMax = 5_000;

class OcfAgents implements AgentPorts {
  readonly host: DriverHost;
  /**
   * The resources that were up and have not been stopped since. For these, `monitor` is called with
   * an interval above 0, which tells the agent that it is a recurring check.
   */
  readonly #up = new Set<string>();
  /** A cache, by agent path, of the actions that the agent supports. */
  readonly #actions = new Map<string, readonly string[]>();

  constructor(host: DriverHost) {
    this.host = host;
  }

  pathOf({provider, agent}: OcfResource): string {
    return `${this.#root()}/resource.d/${provider}/${agent}`;
  }

  async probe(order: Order): Promise<ProbeOutcome> {
    const key = keyOf(order);
    const sinceMs = performance.now();
    // Cache the agent's metadata during the first probe, so that a later start need not wait for
    // it.
    if (!order.resource.unpromoted) await this.hasAction(order, 'promote');
    const wasUp = this.#up.has(key);
    const rest = {...order, context: withRest(order.context, sinceMs)};
    const result = await this.call(rest, 'monitor', meta({interval: wasUp ? monitorMs(order) : 0}));
    const seen = ocfVerdict({...this.#called(order, 'monitor', result), wasUp});
    if (seen.state === 'up') this.#up.add(key);
    if (seen.state === 'down') this.#up.delete(key);
    return seen;
  }

  async ready(order: Order): Promise<Readiness> {
    const agent = await programReady({...order, host: this.host}, this.pathOf(order.resource));
    const refusal = agent.word === 'ready' ? await this.#refuseRoles(order) : null;
    return refusal === null ? agent : notReady(refusal.detail);
  }

  async start(order: Order): Promise<StepOutcome> {
    const sinceMs = performance.now();
    const refusal = await this.#refuseRoles(order);
    if (refusal !== null) return refusal;
    const rest = {...order, context: withRest(order.context, sinceMs)};
    const outcome = await this.#act(rest, 'start');
    return {...outcome, durationMs: performance.now() - sinceMs};
  }

  async stop(order: Order): Promise<StepOutcome> {
    const outcome = await this.#act(order, 'stop');
    // Remove the resource from `#up` only after a successful stop, because after a failed stop it
    // may still be running. As long as it is in `#up`, a probe does not take the exit code "not
    // installed" to mean down.
    if (outcome.kind === 'done') this.#up.delete(keyOf(order));
    return outcome;
  }

  /**
   * Refuses to start an agent with roles unless its section says whether it is to be promoted. It
   * might not work without that.
   */
  async #refuseRoles(order: Order): Promise<StepOutcome | null> {
    const {unpromoted, promotable} = order.resource;
    if (unpromoted || promotable || !(await this.hasAction(order, 'promote'))) return null;
    const detail =
      `${this.pathOf(order.resource)}: this agent is promotable (master/slave). For a primary ` +
      'and standbys set promotable = yes. If it works without a promotion, set unpromoted = yes';
    return {kind: 'failed', code: 'unsupported', detail, durationMs: 0, untouched: true};
  }

  /**
   * Returns whether the agent has the action, according to its metadata. If the metadata can
   * not be read, returns false, and the next call tries again.
   */
  async hasAction(order: Order, action: Action): Promise<boolean> {
    const {resource, context: around} = order;
    // Build the cache key. For an agent inside a container (`encap`), it includes the service and
    // the resource id, because the same path can be a different agent in each container.
    const place = resource.encap ? `${around.service.name}/${resource.rid}:` : '';
    const path = `${place}${this.pathOf(resource)}`;
    const known = this.#actions.get(path);
    if (known !== undefined) return known.includes(action);
    const deadlineMs = Math.min(metadataMsMax, order.context.deadlineMs / 2);
    const context = {...order.context, deadlineMs};
    const result = await this.call({...order, context}, 'meta-data');
    const found = result.stdout.matchAll(/<action\s[^>]*\bname\s*=\s*["']([\w-]+)["']/g);
    const actions = [...found].map(([, name]) => name!);
    // Cache the result only if it is definite: the agent has printed its metadata, or has reported
    // that it does not implement `meta-data`. After any other failure, ask again next time.
    const isAnswer = result.code === 0 || result.code === ocfUnimplemented;
    if (result.kind === 'exited' && isAnswer) this.#actions.set(path, actions);
    return actions.includes(action);
  }

  async #act(order: Order, action: 'start' | 'stop'): Promise<StepOutcome> {
    const result = await this.call(order, action);
    const called = this.#called(order, action, result);
    return {...outcomeOf(called), detail: ocfSentence(called)};
  }

  #called(
    {resource, context}: Order,
    action: Action,
    result: RunResult,
  ): {readonly program: string; readonly result: RunResult; readonly deadlineMs: number} {
    const program = `${this.pathOf(resource)} ${action}`;
    return {program, result, deadlineMs: context.deadlineMs};
  }

  async call(order: Order, action: Action, variables: Variables = {}): Promise<RunResult> {
    const {resource, context} = order;
    if (!resource.encap) await makeStateFolder();
    else if (action === 'start') await this.#makeStateFolderInside(order);
    const root = this.#root();
    return call({
      host: this.host,
      resource,
      context,
      action: callKinds[action],
      argv: [this.pathOf(resource), action],
      environment: {...environmentOf({...order, action, root, node: this.host.node}), ...variables},
    });
  }

  /**
   * Creates the folder in which agents store their state, inside the container. Without systemd in
   * the container, nothing else would create it. A failure is ignored here, because the agent will
   * report what is missing.
   */
  async #makeStateFolderInside({resource, context}: Order): Promise<void> {
    const argv = ['mkdir', '-p', '-m', '1755', stateFolder];
    await call({host: this.host, resource, context, action: 'status', argv});
  }

  #root(): string {
    return this.host.ocfRoot ?? system.ocfRoot;
  }
}

function keyOf({resource, context}: Order): string {
  return `${context.service.name}/${resource.rid}`;
}

/** The interval of a recurring monitor action. It is never 0, which would mean a one-time probe. */
function monitorMs({context}: Order): number {
  return Math.max(1, context.service.monitorMs);
}

function environmentOf(
  asked: Order & {
    readonly action: Action;
    readonly root: string;
    readonly node: NodeName;
  },
): Readonly<Record<string, string>> {
  const {resource, context, action, root, node} = asked;
  const parameters = [...resource.parameters].map(([name, value]) => [`OCF_RESKEY_${name}`, value]);
  return {
    OCF_ROOT: root,
    OCF_RA_VERSION_MAJOR: '1',
    OCF_RA_VERSION_MINOR: '1',
    OCF_RESOURCE_TYPE: resource.agent,
    OCF_RESOURCE_PROVIDER: resource.provider,
    OCF_RESOURCE_INSTANCE: instanceName(context.service, resource),
    OCF_RESKEY_CRM_meta_name: action,
    OCF_RESKEY_CRM_meta_timeout: String(Math.round(context.deadlineMs)),
    OCF_RESKEY_CRM_meta_interval: '0',
    OCF_RESKEY_CRM_meta_on_node: node,
    ...cloneVariables(context.service, resource, node),
    ...(resource.checkLevel === 0 ? {} : {OCF_CHECK_LEVEL: String(resource.checkLevel)}),
    // Switch off the agents' debug output. HA_LOGFACILITY is deliberately left unset, so that
    // agents log to stderr, which ends up in the log of the service.
    HA_debug: '0',
    ...Object.fromEntries(parameters),
  };
}

/** The folder in which agents store their state (HA_RSCTMP). /run is empty after a boot. */
const stateFolder = '/run/resource-agents';

async function makeStateFolder(): Promise<void> {
  try {
    await mkdir(stateFolder, {mode: 0o1755});
  } catch {
    // Ignore the error. If the folder is really missing, the agent reports that.
  }
}

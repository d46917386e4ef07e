/**
 * The driver for resource agents of the Open Cluster Framework (OCF RA API 1.0 and 1.1). Agents are
 * called as Pacemaker calls them: with the parameters in the environment, and the action as the
 * only argument. After a start or stop, a probe must confirm the result.
 */

import {intervalOf} from '../../../config/service/repair-policy.ts';
import {mkdir} from 'node:fs/promises';
import {keyOf} from '../../kit/resource-groups.ts';
import type {OcfResource} from './type.ts';
import {isSecretName} from '../../../base/common/secret-names.ts';
import {shellWord} from '../../../base/common/shell-word.ts';
import {call, defineDriver, notReady, outcomeOf, programReady, refused, stepOf} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Ran, Readiness} from '../../kit.ts';
import type {ServiceConfig, Untimed} from '../../kit.ts';
import {ocfSentence, ocfUnimplemented, ocfVerdict} from './codes.ts';
import {system} from '../../../base/os/system.ts';
import type {AgentNews, AgentNotice} from '../../../base/common/agent-news.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Action, AgentPorts} from './promotable/agent.ts';
import {Instance} from './promotable/instance.ts';
import {cloneVariables, instanceName, meta, type Variables} from './variables.ts';

interface OcfDriver extends DefinedDriver<OcfResource> {
  /** Answers the instance of a promotable resource on another node. */
  hear(resource: OcfResource, service: ServiceConfig, news: AgentNews): Promise<readonly string[]>;
  /** Returns the state of a promotable resource's server, or null if it cannot be queried. */
  stored(resource: OcfResource, service: ServiceConfig): Promise<unknown>;
  close(): void;
}

export function createOcfDriver(host: DriverHost): OcfDriver {
  const agents = new OcfAgents(host);
  const instances = new Map<string, {readonly agent: string; readonly instance: Instance}>();
  const instanceFor = (resource: OcfResource, service: ServiceConfig): Instance => {
    const name = instanceName(service, resource);
    const [agent, known] = [agents.pathOf(resource), instances.get(name)];
    if (known?.agent === agent) return known.instance;
    known?.instance.close();
    const instance = new Instance(agents, name, resource);
    instances.set(name, {agent, instance});
    return instance;
  };
  const change = (action: 'start' | 'stop') => (act: Act<OcfResource>) =>
    act.resource.part === undefined
      ? agents[action](act)
      : instanceFor(act.resource, act.context.service).act(act, verbOf(act.resource, action));
  const driver = defineDriver<OcfResource>(host, {
    type: 'app.ocf',
    label: ({provider, agent}) => `ocf:${provider}:${agent}`,
    describe: (resource, action) => [
      commandLine(agents.pathOf(resource), resource, verbOf(resource, action)),
    ],
    probe: (act) =>
      (act.resource.part ? instanceFor(act.resource, act.context.service) : agents).probe(act),
    async ready(act) {
      const found = await agents.ready(act);
      if (act.resource.part !== 'instance' || found.word === 'not-ready') return found;
      return instanceFor(act.resource, act.context.service).ready(act);
    },
    start: change('start'),
    stop: change('stop'),
  });
  return {
    ...driver,
    hear(resource, service, news) {
      const instance = instanceFor(resource, service);
      return instance.hear(instance.unasked({resource, context: {service}}), news);
    },
    stored(resource, service) {
      const instance = instanceFor(resource, service);
      return instance.state(instance.unasked({resource, context: {service}}));
    },
    close() {
      for (const {instance} of instances.values()) instance.close();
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
  'recover': 'stop',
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

  async probe(act: Act<OcfResource>): Promise<ProbeOutcome> {
    const key = keyOf(act);
    // Cache the agent's metadata during the first probe, so that a later start need not wait for
    // it.
    if (!act.resource.unpromoted) await this.hasAction(act, 'promote');
    const wasUp = this.#up.has(key);
    const result = await this.call(act, 'monitor', meta({interval: wasUp ? monitorMs(act) : 0}));
    const seen = ocfVerdict(this.#program(act, 'monitor'), result, {wasUp});
    if (seen.state === 'up') this.#up.add(key);
    if (seen.state === 'down') this.#up.delete(key);
    return seen;
  }

  async ready(act: Act<OcfResource>): Promise<Readiness> {
    const agent = await programReady(act, this.pathOf(act.resource));
    const refusal = agent.word === 'ready' ? await this.#refuseRoles(act) : null;
    return refusal === null ? agent : notReady(refusal.detail);
  }

  async start(act: Act<OcfResource>): Promise<Untimed> {
    const refusal = await this.#refuseRoles(act);
    if (refusal !== null) return refusal;
    return this.#act(act, 'start');
  }

  async stop(act: Act<OcfResource>): Promise<Untimed> {
    const outcome = await this.#act(act, 'stop');
    // Remove the resource from `#up` only after a successful stop, because after a failed stop it
    // may still be running. As long as it is in `#up`, a probe does not take the exit code "not
    // installed" to mean down.
    if (outcome.kind === 'done') this.#up.delete(keyOf(act));
    return outcome;
  }

  /**
   * Refuses to start an agent with roles unless its section says whether it is to be promoted. It
   * might not work without that.
   */
  async #refuseRoles(act: Act<OcfResource>): Promise<Untimed | null> {
    const {unpromoted, promotable} = act.resource;
    if (unpromoted || promotable || !(await this.hasAction(act, 'promote'))) return null;
    const detail =
      `${this.pathOf(act.resource)}: this agent is promotable (master/slave). For a primary ` +
      'and standbys set promotable = yes. If it works without a promotion, set unpromoted = yes';
    return refused(detail, 'unsupported');
  }

  /**
   * Returns whether the agent has the action, according to its metadata. If the metadata can
   * not be read, returns false, and the next call tries again.
   */
  async hasAction(act: Act<OcfResource>, action: Action): Promise<boolean> {
    const {resource, context: around} = act;
    // Build the cache key. For an agent inside a container (`encap`), it includes the service and
    // the resource id, because the same path can be a different agent in each container.
    const place = resource.encap ? `${around.service.name}/${resource.rid}:` : '';
    const path = `${place}${this.pathOf(resource)}`;
    const known = this.#actions.get(path);
    if (known !== undefined) return known.includes(action);
    const limitMs = Math.min(metadataMsMax, around.deadline.limitMs / 2);
    const result = await this.call(stepOf(act, limitMs), 'meta-data');
    const found = result.stdout.matchAll(/<action\s[^>]*\bname\s*=\s*["']([\w-]+)["']/g);
    const actions = [...found].map(([, name]) => name!);
    // Cache the result only if it is definite: the agent has printed its metadata, or has reported
    // that it does not implement `meta-data`. After any other failure, ask again next time.
    const isAnswer = result.code === 0 || result.code === ocfUnimplemented;
    if (result.kind === 'exited' && isAnswer) this.#actions.set(path, actions);
    return actions.includes(action);
  }

  async #act(act: Act<OcfResource>, action: 'start' | 'stop'): Promise<Untimed> {
    const result = await this.call(act, action);
    const program = this.#program(act, action);
    return {...outcomeOf(program, result), detail: ocfSentence(program, result)};
  }

  #program({resource}: Act<OcfResource>, action: Action): string {
    return `${this.pathOf(resource)} ${action}`;
  }

  async call(act: Act<OcfResource>, action: Action, variables: Variables = {}): Promise<Ran> {
    const {resource} = act;
    const word = action === 'recover' ? 'notify' : action;
    const own = environmentOf({...act, action: word, root: this.#root(), node: this.host.node});
    if (!resource.encap) await makeStateFolder();
    else if (action === 'start') await this.#makeStateFolderInside(act);
    return call({
      ...act,
      action: callKinds[action],
      argv: [this.pathOf(resource), word],
      environment: {...own, ...variables},
    });
  }

  /**
   * Creates the folder in which agents store their state, inside the container. Without systemd in
   * the container, nothing else would create it. A failure is ignored here, because the agent will
   * report what is missing.
   */
  async #makeStateFolderInside(act: Act<OcfResource>): Promise<void> {
    const argv = ['mkdir', '-p', '-m', '1755', stateFolder];
    await call({...act, action: 'status', argv});
  }

  #root(): string {
    return this.host.ocfRoot ?? system.ocfRoot;
  }
}

/** The interval of a recurring monitor action. It is never 0, which would mean a one-time probe. */
function monitorMs({context, resource}: Act<OcfResource>): number {
  return Math.max(1, intervalOf(context.service, resource));
}

function environmentOf(
  asked: Act<OcfResource> & {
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
    OCF_RESKEY_CRM_meta_timeout: String(Math.round(context.deadline.leftMs)),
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

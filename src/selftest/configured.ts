/** Trials of what the configuration names: the drivers' own probes, and the arrays. */

import {createArrayClient} from '../arrays/io/array-client.ts';
import {createArrayPool} from '../arrays/io/array-pool.ts';
import {wordsUnknown} from '../arrays/decide-parts.ts';
import {groupIn} from '../arrays/find-group.ts';
import type {ResourceOf} from '../config/resources/table.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../config/types.ts';
import {createRegistry} from '../drivers/registry.ts';
import type {NodeName} from '../kernel/ids.ts';
import {contextOf, verdict, type Called, type Trial, type Verdict} from './trial.ts';

interface Subject<Resource = ResourceConfig> {
  readonly config: ClusterConfig;
  readonly node: NodeName;
  readonly service: ServiceConfig;
  readonly resource: Resource;
}

/** The probes of these types only read, and run no script of the user. */
const probed = /^(?:ip|fs|app\.systemd|(?:disk|share)\..+|sync\.sym.+)$/;
/** With these codes the driver has understood the answer: the resource itself has a fault. */
const understood = new Set(['mismatch', 'busy', 'degraded', 'diverged', 'held-elsewhere']);

async function probe({node, service, resource}: Subject): Promise<Verdict> {
  const driver = createRegistry({node}).driverFor(resource);
  const {state, code = '', unfit, detail} = await driver.probe(resource, contextOf(service));
  const isRead = state !== 'unknown' || understood.has(code) || unfit === true;
  return verdict(isRead, `${state}: ${detail}`);
}

async function askArray(
  {config, service, resource: {here, others}}: Subject<ResourceOf<'sync.hp3par'>>,
  calls: Called[],
): Promise<Verdict> {
  const pool = createArrayPool({
    find: (name) => config.arrays.find((one) => one.name === name) ?? null,
    connect(array, how) {
      const client = createArrayClient(array, how);
      // The array's own client is a program of this host, so its calls are noted already.
      if (array.access.method === 'cli') return client;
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
    },
  });
  try {
    const array = pool.get(here.array, {service: service.name, group: here.group});
    if (array === null) return ['not-tried', `there is no [array#${here.array}]`];
    const read = await array.groups(0, contextOf(service).signal);
    const sight = groupIn(read, {name: here.group, targets: others.map((one) => one.array)});
    if (sight.kind === 'missing') return verdict(false, `${here.group} is not listed`);
    if (sight.kind !== 'group') return verdict(false, sight.why);
    const odd = wordsUnknown(sight.group, here.array);
    return verdict(odd === null, odd?.text ?? `${here.group} is ${sight.group.role.text}`);
  } finally {
    pool.close();
  }
}

function trialOf(subject: Subject, isFreebsd: boolean): Trial {
  const {service, resource} = subject;
  const isProbed = probed.test(resource.type) || (resource.type === 'ip.carp' && isFreebsd);
  return {
    name: `${service.name} ${resource.rid}`,
    expected: `an answer from which the driver ${resource.type} can tell the state`,
    async attempt(calls) {
      if (resource.type === 'sync.hp3par') return askArray({...subject, resource}, calls);
      if (isProbed && !resource.encap) return probe(subject);
      return ['not-tried', `the probe of this ${resource.type} may do more than read`];
    },
  };
}

export function configuredTrials(
  config: ClusterConfig,
  node: NodeName,
  isFreebsd: boolean,
): readonly Trial[] {
  return config.services
    .filter(({nodes, drpnodes}) => nodes.includes(node) || drpnodes.includes(node))
    .flatMap((service) =>
      service.resources
        .filter(({disabled}) => !disabled)
        .map((resource) => trialOf({config, node, service, resource}, isFreebsd)),
    );
}

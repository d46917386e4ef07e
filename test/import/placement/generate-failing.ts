/**
 * Makes up a pair of Pacemaker from a seed, with monitors and all that answers their failure. Each
 * resource prefers node1, so both managers begin with the same places.
 */

import {Chance} from '../../../src/base/common/chance.ts';

export interface Failing {
  readonly cib: string;
  /** The interval of each primitive that has a monitor, in the role that it has on node1. */
  readonly intervalsMs: ReadonlyMap<string, number>;
}

type Values = Readonly<Record<string, string | number>>;

const attributesOf = (values: Values): string =>
  Object.entries(values)
    .map(([key, value]) => ` ${key}="${value}"`)
    .join('');

function setOf(id: string, values: Values, set = 'meta_attributes'): string {
  const pairs = Object.entries(values).map(
    ([name, value]) => `<nvpair${attributesOf({id: `${id}-${set}-${name}`, name, value})}/>`,
  );
  return `<${set} id="${id}-${set}">${pairs.join('')}</${set}>`;
}

function primitiveOf(chance: Chance, id: string, intervalsMs: Map<string, number>): string {
  const hasRoles = id === 'db';
  const agent: Values =
    hasRoles || chance.percent(60)
      ? {class: 'ocf', provider: 'pacemaker', type: hasRoles ? 'Stateful' : 'Dummy'}
      : {class: 'systemd', type: id};
  const seconds = chance.pick([2, 3, 6]);
  const monitor = {
    name: 'monitor',
    interval: `${seconds}s`,
    timeout: `${chance.pick([2, 5])}s`,
    ...(chance.percent(15) && {'on-fail': chance.pick(['ignore', 'block'])}),
  };
  const monitors: readonly Values[] = hasRoles
    ? [
        {...monitor, role: 'Promoted'},
        {...monitor, interval: '7s', role: 'Unpromoted'},
      ]
    : [monitor].filter(() => chance.percent(90));
  if (monitors.length > 0) intervalsMs.set(id, seconds * 1_000);
  const ops = monitors.map((one, at) => `<op${attributesOf({id: `${id}-op${at}`, ...one})}/>`);
  const meta = chance.pick<Values>([{}, {}, {'migration-threshold': chance.pick([1, 1, 3])}]);
  const inside = `${setOf(id, meta)}<operations>${ops.join('')}</operations>`;
  return `<primitive${attributesOf({id, ...agent})}>${inside}</primitive>`;
}

/** `later` depends on `first`. */
function tiesOf(chance: Chance, first: string, later: string): readonly string[] {
  const hasRoles = first === 'dbs';
  const near = (score: string): string => {
    const role: Values = hasRoles ? {'with-rsc-role': 'Promoted'} : {};
    const values = {'id': `${later}-near`, 'rsc': later, 'with-rsc': first, score, ...role};
    return `<rsc_colocation${attributesOf(values)}/>`;
  };
  const order = (kind: string): string =>
    `<rsc_order id="${later}-after" first="${first}" then="${later}" kind="${kind}" ` +
    `first-action="${hasRoles ? 'promote' : 'start'}" then-action="start"/>`;
  return chance.pick([
    [near('INFINITY'), order('Mandatory')],
    [near('INFINITY'), order('Mandatory')],
    [near(hasRoles ? '2000' : 'INFINITY')],
    [order('Mandatory')],
    [order('Optional')],
  ]);
}

export function generateFailing(seed: number): Failing {
  const chance = new Chance(seed);
  const intervalsMs = new Map<string, number>();
  const primitive = (id: string): string => primitiveOf(chance, id, intervalsMs);
  const group = (id: string): string =>
    `<group id="${id}">${['a', 'b'].map((end) => primitive(id + end)).join('')}</group>`;
  const base = chance.pick(['base', 'shares', 'dbs']);
  const clone = (id: string): string =>
    `<clone id="${base}">${setOf(base, {promotable: String(id === 'db')})}${primitive(id)}</clone>`;
  const resources = [
    base === 'base' ? primitive(base) : clone(base.slice(0, -1)),
    group('shop'),
    primitive('extra'),
  ];
  const constraints = [
    ...[base, 'shop', 'extra'].map(
      (id) => `<rsc_location id="${id}-home" rsc="${id}" node="node1" score="10"/>`,
    ),
    ...tiesOf(chance, base, 'shop'),
    ...tiesOf(chance, chance.pick([base, 'shop']), 'extra'),
  ];
  const nodes = ['node1', 'node2'];
  const states = nodes.map((id) => {
    const online = {id, uname: id, in_ccm: 'true', crmd: 'online', join: 'member'};
    const scores = setOf(id, {'master-db': 10}, 'instance_attributes');
    const attributes = `<transient_attributes id="${id}">${scores}</transient_attributes>`;
    return `<node_state${attributesOf(online)} expected="member">${attributes}</node_state>`;
  });
  // Without a feature set, the scheduler does not read the counts of failures.
  const cib = `<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0"
have-quorum="1" crm_feature_set="3.16.1"><configuration><crm_config/>
<nodes>${nodes.map((id) => `<node id="${id}" uname="${id}"/>`).join('')}</nodes>
<resources><primitive id="power" class="stonith" type="fence_virsh"/>
${resources.join('\n')}\n</resources>
<constraints>\n${constraints.join('\n')}\n</constraints>
<rsc_defaults>${setOf('all', {'resource-stickiness': 100})}</rsc_defaults>
</configuration><status>${states.join('')}</status></cib>\n`;
  return {cib, intervalsMs};
}

/** Makes up a cluster of Pacemaker from a seed: a CIB whose nodes are online, and run nothing. */

import {Chance} from '../../../src/base/common/chance.ts';

type Values = Readonly<Record<string, string | number>>;

interface Made {
  readonly id: string;
  readonly kind: 'primitive' | 'group' | 'clone' | 'promotable';
  readonly members: readonly string[];
}

export function generateCib(seed: number): string {
  return new Generator(seed).cib();
}

class Generator {
  readonly #chance: Chance;
  readonly #nodes: readonly string[];
  readonly #made: readonly Made[];
  #ids = 0;

  constructor(seed: number) {
    const chance = new Chance(seed);
    this.#chance = chance;
    this.#nodes = Array.from({length: chance.pick([2, 2, 3, 3, 4])}, (_, at) => `node${at + 1}`);
    const kinds = ['primitive', 'primitive', 'group', 'clone', 'clone', 'promotable'] as const;
    this.#made = Array.from({length: chance.between(3, 6)}, (_, at) => {
      const kind = chance.pick([...kinds, 'primitive'] as const);
      const id = `${kind}${at}`;
      const isGroup = kind === 'group' || (kind === 'clone' && chance.percent(20));
      const ends = ['a', 'b', 'c'].slice(0, isGroup ? chance.between(2, 3) : 1);
      return {id, kind, members: kind === 'primitive' ? [id] : ends.map((end) => id + end)};
    });
  }

  cib(): string {
    const chance = this.#chance;
    const properties = {
      'no-quorum-policy': this.#nodes.length === 2 ? 'ignore' : 'stop',
      ...this.#maybe(12, {'symmetric-cluster': 'false'}),
    };
    const nodes = this.#nodes.map((node, at) => {
      const values = {rack: at % 2, ...this.#maybe(1, {standby: 'on'})};
      return this.#tag('node', {id: node, uname: node}, this.#set('instance_attributes', values));
    });
    const hosts = this.#set('instance_attributes', {host_list: '192.0.2.1'});
    const ping = {id: 'gateway', class: 'ocf', provider: 'pacemaker', type: 'ping'};
    const resources = [
      this.#tag('primitive', {id: 'power', class: 'stonith', type: 'fence_virsh'}),
      this.#tag('clone', {}, this.#tag('primitive', ping, hosts)),
      ...this.#made.map((one) => this.#resource(one)),
    ];
    const constraints = this.#made.flatMap((one, at) => [
      ...this.#locations(one),
      ...[70, 20].flatMap((share) =>
        at > 0 && chance.percent(share)
          ? this.#ties(chance.pick(this.#made.slice(0, at)), one)
          : [],
      ),
    ]);
    const stickiness = {'resource-stickiness': chance.pick([0, 0, 1, 100, 'INFINITY'])};
    return `<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0"
have-quorum="1"><configuration>
<crm_config>${this.#set('cluster_property_set', properties)}</crm_config>
<nodes>\n${nodes.join('\n')}\n</nodes>
<resources>\n${resources.join('\n')}\n</resources>
<constraints>\n${constraints.join('\n')}\n</constraints>
<rsc_defaults>${this.#set('meta_attributes', stickiness)}</rsc_defaults>
</configuration><status>${this.#nodes.map((node) => this.#state(node)).join('')}</status></cib>\n`;
  }

  #maybe(percent: number, values: Values): Values {
    return this.#chance.percent(percent) ? values : {};
  }

  #tag(name: string, values: Values, ...inside: readonly string[]): string {
    this.#ids += 1;
    const pairs = Object.entries({id: `id${this.#ids}`, ...values});
    const head = [name, ...pairs.map(([key, value]) => `${key}="${value}"`)].join(' ');
    return `<${head}>${inside.join('')}</${name}>`;
  }

  #set(set: string, values: Values): string {
    const pairs = Object.entries(values).map(([name, value]) => this.#tag('nvpair', {name, value}));
    return pairs.length === 0 ? '' : this.#tag(set, {}, ...pairs);
  }

  /** The gateway answers, and each promotable agent finds each node equally fit. */
  #state(node: string): string {
    const scores = this.#made.map(({members}) => [`master-${members[0]}`, 10] as const);
    const values = this.#set('instance_attributes', {pingd: 1, ...Object.fromEntries(scores)});
    const online = {in_ccm: 'true', crmd: 'online', join: 'member', expected: 'member'};
    const attributes = this.#tag('transient_attributes', {id: node}, values);
    return this.#tag('node_state', {id: node, uname: node, ...online}, attributes);
  }

  #resource({id, kind, members}: Made): string {
    const chance = this.#chance;
    const primitives = members.map((name) => {
      const plain = chance.percent(2) ? 'controld' : 'Dummy';
      const type = kind === 'promotable' ? 'Stateful' : plain;
      const agent: Values =
        type === 'Dummy' && chance.percent(40)
          ? {class: 'systemd', type: name}
          : {class: 'ocf', provider: 'pacemaker', type};
      const meta = {
        ...this.#maybe(5, {'target-role': 'Stopped'}),
        ...this.#maybe(1, {'is-managed': 'false'}),
      };
      return this.#tag('primitive', {id: name, ...agent}, this.#set('meta_attributes', meta));
    });
    if (kind === 'primitive') return primitives[0]!;
    if (kind === 'group') return this.#tag('group', {id}, ...primitives);
    const meta = {
      promotable: String(kind === 'promotable'),
      ...this.#maybe(50, {interleave: 'true'}),
      ...this.#maybe(kind === 'clone' ? 35 : 8, {'clone-max': chance.between(1, 3)}),
    };
    const inside = members.length > 1 ? this.#tag('group', {}, ...primitives) : primitives[0]!;
    return this.#tag('clone', {id}, this.#set('meta_attributes', meta), inside);
  }

  #nameOf({id, kind, members}: Made): string {
    return kind === 'group' && this.#chance.percent(25) ? this.#chance.pick(members) : id;
  }

  /** Most resources rank all nodes, so that equal scores excuse little. */
  #locations(made: Made): readonly string[] {
    const chance = this.#chance;
    const ranks = (chance.percent(80) ? this.#nodes : []).map((node) =>
      this.#tag('rsc_location', {rsc: made.id, node, score: chance.between(1, 400)}),
    );
    if (chance.percent(55)) return ranks;
    const subject: Values = chance.percent(10)
      ? {'rsc-pattern': `^${made.kind}[0-3]$`}
      : {rsc: this.#nameOf(made)};
    const role = this.#maybe(made.kind === 'promotable' ? 60 : 0, {role: 'Promoted'});
    const score = chance.pick(['-INFINITY', '-INFINITY', 'INFINITY', 500, -500]);
    const node = chance.pick(this.#nodes);
    const terms = chance.pick<readonly Values[]>([
      [],
      [],
      [{attribute: '#uname', operation: chance.pick(['eq', 'ne']), value: node}],
      [{attribute: 'rack', operation: chance.pick(['eq', 'gt', 'lte']), value: 0}],
      [
        {attribute: 'pingd', operation: 'not_defined'},
        {attribute: 'pingd', operation: 'lte', value: 0},
      ],
    ]);
    if (terms.length === 0) {
      return [...ranks, this.#tag('rsc_location', {...subject, ...role, node, score})];
    }
    const head = {'score': terms.length > 1 ? '-INFINITY' : score, 'boolean-op': 'or', ...role};
    const rule = this.#tag('rule', head, ...terms.map((term) => this.#tag('expression', term)));
    return [...ranks, this.#tag('rsc_location', subject, rule)];
  }

  #ties(parent: Made, child: Made): readonly string[] {
    const chance = this.#chance;
    const ids = [this.#nameOf(parent), this.#nameOf(child)] as const;
    const primary = [parent, child].map(({kind}) => kind === 'promotable' && chance.percent(85));
    const isSet = !primary.includes(true) && chance.percent(15);
    const constraint = (name: string, values: Values, keys: readonly string[]): string => {
      if (isSet) {
        const refs = ids.map((id) => this.#tag('resource_ref', {id}));
        return this.#tag(name, values, this.#tag('resource_set', {}, ...refs));
      }
      const sides = keys.flatMap((key, at): readonly (readonly [string, string])[] => [
        [key, ids[at]!],
        name === 'rsc_order'
          ? [`${key}-action`, primary[at] === true ? 'promote' : 'start']
          : [`${key}-role`, primary[at] === true ? 'Promoted' : 'Started'],
      ]);
      return this.#tag(name, {...values, ...Object.fromEntries(sides)});
    };
    const order = (kind: string): string => constraint('rsc_order', {kind}, ['first', 'then']);
    const near = (score: string): string =>
      constraint('rsc_colocation', {score}, ['with-rsc', 'rsc']);
    return chance.pick([
      [near('INFINITY'), order('Mandatory')],
      [near('INFINITY'), order('Mandatory')],
      [near('INFINITY')],
      [near('-INFINITY')],
      [near(chance.pick(['150', '-150']))],
      [order('Mandatory')],
      [order('Optional')],
    ]);
  }
}

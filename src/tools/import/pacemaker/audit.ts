/**
 * Warns about every element and attribute in the CIB that the importer does not convert, including
 * any that a newer Pacemaker has added. Unsupported values are not checked here; the code that
 * reads a value reports it.
 */

import type {Place} from '../../../config/findings/place.ts';
import type {Notes} from '../notes.ts';
import type {Element} from './xml.ts';

/** Attributes that do not change what the cluster does. */
const anywhere = ['id', 'description'];

/**
 * The CIB elements that the importer supports. Each has two lists of attribute names: `read` lists
 * the attributes that are converted, and `idle` those that have no effect in understudy.
 */
const elements: Readonly<Record<string, readonly [read: string, idle?: string]>> = {
  'cib': [
    '',
    'epoch num_updates admin_epoch crm_feature_set validate-with cib-last-written have-quorum ' +
      'dc-uuid no-quorum-panic update-origin update-client update-user execution-date ' +
      'remote-tls-port remote-clear-port',
  ],
  'configuration': [''],
  'crm_config': [''],
  'cluster_property_set': ['score'],
  'nodes': [''],
  'node': ['uname', 'score'],
  'resources': [''],
  'primitive': ['class provider type template'],
  'template': ['class provider type'],
  'group': [''],
  'clone': [''],
  'master': [''],
  'operations': [''],
  'op': ['name interval timeout on-fail enabled', 'interval-origin record-pending requires'],
  'meta_attributes': ['score'],
  'instance_attributes': ['score'],
  'nvpair': ['name value'],
  'rule': ['score score-attribute boolean-op role'],
  'expression': ['attribute operation value', 'type'],
  'date_expression': ['operation start end'],
  'date_spec': [
    'hours minutes seconds monthdays weekdays yeardays yearsdays months weeks weekyears years moon',
  ],
  'duration': [
    'years months weeks weekyears weekdays monthdays yearsdays days hours minutes ' +
      'seconds moon',
  ],
  'rsc_expression': ['class provider type'],
  'op_expression': ['name interval'],
  'constraints': [''],
  'rsc_location': ['rsc rsc-pattern node score role', 'resource-discovery'],
  'rsc_colocation': ['rsc with-rsc rsc-role with-rsc-role score'],
  'rsc_order': ['first then first-action then-action kind score'],
  'resource_set': ['sequential role action kind score', 'ordering'],
  'resource_ref': ['id'],
  'fencing-topology': [''],
  'fencing-level': ['target index devices'],
  'rsc_defaults': [''],
  'op_defaults': [''],
  'alerts': [''],
  'alert': ['path'],
  'recipient': ['value'],
  'tags': [''],
  'tag': [''],
  'obj_ref': ['id'],
};

const container =
  "create a service with a [container#1] section, and an [ip#1] section for the container's " +
  'address';
const rights =
  'ha has no ACLs, and only root may change the cluster; use sudo to let other users run ' +
  'specific commands';
const capacity =
  'ha ignores node capacity: in the "nodes" key of each service, list only nodes that are big ' +
  'enough for it';

/**
 * Advice to print for each CIB element that understudy does not support. The children of such an
 * element get no warnings of their own.
 */
const elementWays: Readonly<Record<string, string>> = {
  'bundle': container,
  'acls': rights,
  'acl_target': rights,
  'acl_role': rights,
  'role': rights,
  'user': rights,
  'utilization': capacity,
  'rsc_ticket':
    'ha does not support tickets: list the nodes of a disaster site in the key "drpnodes"',
  'member': 'no resource has this name',
  'quorum-device': 'not imported; instead, set up a witness on a third machine with "ha witness"',
  'defaults':
    'the crm output does not show whether these defaults are for resources or operations; ' +
    'import cib.xml instead',
  'sets':
    'values may be missing, because pcs prints only the first of several attribute sets; ' +
    'import cib.xml instead',
  'lifetime':
    'constraints do not expire in ha: remove the imported setting by hand when you no longer ' +
    'need it',
  'select':
    'this filter was not imported; to filter alerts, set "severity", "services" or "nodes" in ' +
    '[alert#N]',
};

const byAttribute = 'ha does not support node attributes: list the nodes by name';
const byNumber = 'in ha, the instances of a clone have no numbers';
const bothOrders = 'ha always stops resources in the reverse of their start order';

/**
 * Advice to print for each unsupported attribute, keyed by "ELEMENT ATTRIBUTE". `way` is the text
 * of the advice. A value that matches the pattern `plain` is harmless and causes no warning.
 */
const attributeWays: Readonly<Record<string, readonly [way: string, plain?: RegExp]>> = {
  'node type': [
    'ha does not support remote nodes: install understudy on the remote node',
    /^(?:normal|member)$/,
  ],
  'op start-delay': [
    'ha does not delay operations; if the resource needs time to come up, set settle_timeout',
    /^0\w*$/,
  ],
  'op role': [
    'ha has no separate monitor operation for stopped resources',
    /^(?:started|master|slave|promoted|unpromoted)$/i,
  ],
  'expression value-source': ['only literal values are supported in a rule', /^literal$/],
  'rsc_colocation influence': [
    'resources that share a service always move together; see the key "optional"',
    /^(?:true|yes|on|1)$/i,
  ],
  'rsc_colocation node-attribute': [byAttribute, /^#uname$/],
  'rsc_colocation score-attribute': [byAttribute],
  'rsc_colocation score-attribute-mangle': [byAttribute],
  'rsc_colocation rsc-instance': [byNumber],
  'rsc_colocation with-rsc-instance': [byNumber],
  'rsc_order first-instance': [byNumber],
  'rsc_order then-instance': [byNumber],
  'rsc_order symmetrical': [bothOrders, /^(?:true|yes|on|1)$/i],
  'rsc_order require-all': [
    'in ha, a service always waits for all of the services that it depends on',
    /^(?:true|yes|on|1)$/i,
  ],
  'resource_set require-all': [
    'ha cannot wait for one of several services, so they became soft_parents',
    /^(?:true|yes|on|1)$/i,
  ],
  'fencing-level target-pattern': [
    'ha does not support node patterns, so this fencing level now applies to all nodes',
  ],
  'fencing-level target-attribute': [`${byAttribute}. This fencing level now applies to all nodes`],
  'fencing-level target-value': [`${byAttribute}. This fencing level now applies to all nodes`],
};

const lostReference = [
  'the reference cannot be resolved: either no element has this id, or references are nested, ' +
    'which is not supported',
] as const;

/** True if the importer knows the attribute, and the attribute has no effect in understudy. */
export function isIdle(element: string, name: string): boolean {
  const [, idle = ''] = elements[element] ?? [];
  const isRead = wordsOf(elements[element]?.[0]).includes(name);
  return !isRead && (anywhere.includes(name) || wordsOf(idle).includes(name));
}

const wordsOf = (text = ''): readonly string[] => text.split(' ');

export function audit(element: Element, placeOf: (element: Element) => Place, notes: Notes): void {
  const {name, attributes, children} = element;
  // Skip the `<status>` element: it holds the runtime state of the cluster, not configuration.
  if (name === 'status') return;
  const id = attributes.get('id') ?? '';
  const title = id === '' ? `<${name}>` : `<${name} id="${id}">`;
  const known = Object.hasOwn(elements, name) ? elements[name] : undefined;
  if (known === undefined) {
    const way = Object.hasOwn(elementWays, name) ? elementWays[name] : 'unknown element';
    notes.missing(placeOf(element), `${title}: ${way}`);
    return;
  }
  for (const [key, value] of attributes) {
    const [way, plain] =
      attributeWays[`${name} ${key}`] ?? (key === 'id-ref' ? lostReference : ['unknown attribute']);
    if (isIdle(name, key) || wordsOf(known[0]).includes(key) || plain?.test(value) === true)
      continue;
    notes.missing(placeOf(element), `${key}="${value}" of ${title}: ${way}`);
  }
  for (const child of children) audit(child, placeOf, notes);
}

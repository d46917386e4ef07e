/** Refuses what a clone can not have: a resource that must be exclusive, and keys of a failover. */

import {kindOf, type ResourceConfig} from '../../drivers/types.ts';
import type {Report} from '../findings/findings.ts';
import type {defaultKeys} from '../keys.ts';
import type {Section} from '../section/section.ts';
import {traitsOf} from '../../drivers/traits.ts';
import type {ServiceVariant} from './digest.ts';

const apart = 'Move it to a failover service. That can have hard_affinity to this one.';

export function checkClone(
  defaults: Section<typeof defaultKeys>,
  variants: readonly ServiceVariant[],
  report: Report,
): void {
  checkKeys(defaults, report);
  const all = variants.flatMap(({resources}) => resources.filter(({disabled}) => !disabled));
  // One section can make several resources, and is reported once.
  const reported = new Set<number>();
  for (const resource of variants.length > 1 ? all : []) {
    const {rid, place} = resource;
    const others = variants.flatMap(({resources}) =>
      resources.includes(resource) ? [] : resources,
    );
    const fault = reported.has(place.line) ? null : faultOf(resource, others);
    if (fault === null) continue;
    reported.add(place.line);
    report('HA_CONF_CLONE', place, `${rid} cannot be part of a clone: ${fault.why}`, fault.hint);
  }
}

function checkKeys(defaults: Section<typeof defaultKeys>, report: Report): void {
  const refuse = (name: keyof typeof defaultKeys, why: string): void => {
    const message = `${name} does not go with topology = flex: ${why}`;
    report('HA_CONF_CLONE', defaults.placeOf(name), message, `Remove the key "${name}".`);
  };
  if (defaults.get('failback') === 'auto') refuse('failback', 'an instance stays where it runs');
  if (defaults.get('class') === 'address') refuse('class', 'no address of a clone moves');
  for (const name of ['drpnode', 'drpnodes'] as const) {
    if (defaults.get(name) !== null) refuse(name, 'the instances are not counted by site');
  }
}

/** `others` are the resources of the other nodes. */
function faultOf(
  resource: ResourceConfig,
  others: readonly ResourceConfig[],
): {readonly why: string; readonly hint: string} | null {
  const [kind, traits] = [kindOf(resource), traitsOf(resource)];
  if ('part' in resource) {
    const hint = 'Remove "topology": a promotable resource runs on every node without it.';
    return {why: 'only one node may be its primary', hint};
  }
  const answer = kind.inClone?.(resource) ?? kind.mayStandBy(resource);
  if (traits.reserves ?? traits.mirrors ?? traits.isCopy ?? traits.keepsCopy?.(resource)) {
    return {why: 'it needs one node that alone writes the data', hint: apart};
  }
  const isVouched = resource.tags.some((tag) => tag === 'clone' || tag === 'local');
  if (answer === true || isVouched || resource.standby) return null;
  if (answer === false) {
    const hint = `${apart} If each node has its own, or it can be shared, write tags = clone.`;
    return {why: 'it may do harm if it is up on two nodes at once', hint};
  }
  if (!others.some((one) => !one.disabled && kindOf(one).inClone?.(one) === answer)) return null;
  const hint = `${apart} Or give each node its own value, with KEY@NODE.`;
  return {why: `two nodes would have ${answer}`, hint};
}

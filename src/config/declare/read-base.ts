/** Reads the keys that all types of resources have. */

import type {ResourceFamily} from '../../base/common/families.ts';
import {resourceId, type ResourceId} from '../../base/common/ids.ts';
import type {Deadlines} from './deadlines.ts';
import {quote, type Report} from '../findings/findings.ts';
import {readBoolean} from '../read/value.ts';
import {
  conditionActions,
  moments,
  plainActions,
  triggerActions,
  type ActionKeys,
  type ActionName,
  type ConditionAction,
  type serviceTriggerKeys,
} from '../section/action-keys.ts';
import type {Values} from './values.ts';
import type {commonKeys} from '../section/common-keys.ts';
import {checkAgreement, checkInterval, checkTimesOf, readRepair} from '../section/repair-keys.ts';
import {readUrlCheck} from '../section/url-keys.ts';
import {baseDefaults, type ResourceBase, type Trigger, type WorkRequirement} from './base.ts';

/** Tags that change how OpenSVC handles a resource, but that this version does not support. */
const refusedTags = ['zone'];

/** The start of any other resource would wait in vain for a server that starts after it. */
const serving: readonly ResourceFamily[] = ['share', 'container', 'app'];

/**
 * Applies the tags `noaction` and `nostatus`. With either tag, the resource's state does not affect
 * the service's state. With `noaction`, the resource is also optional.
 */
export function heedTags<Config extends ResourceBase>(resource: Config): Config {
  const isLeft = resource.tags.includes('noaction');
  if (!isLeft && !resource.tags.includes('nostatus')) return resource;
  return {...resource, neutral: true, optional: resource.optional || isLeft};
}

interface BaseOptions {
  /**
   * The time limits of the service. They apply to a resource that has no time limits of its own.
   */
  readonly deadlines: Deadlines;
  /** The node for which the section is read. */
  readonly node: string;
  readonly report: Report;
  /** The actions that the resource supports. */
  readonly actions?: readonly ActionName[];
  readonly family?: ResourceFamily;
}

export function readBase(
  rid: ResourceId,
  values: Values<typeof commonKeys & ActionKeys>,
  {deadlines, node, report, actions = plainActions, family = 'app'}: BaseOptions,
): ResourceBase {
  const timeoutMs = values.get('timeout');
  const tags = values.get('tags') ?? [];
  const conditions = conditionActions
    .filter((action) => actions.includes(action))
    .flatMap((action) => requirementsOf(values, action));
  for (const tag of tags.filter((one) => refusedTags.includes(one))) {
    const message = `this version does not support the tag ${quote(tag)}`;
    report('HA_CONF_NOT_SUPPORTED', values.placeOf('tags'), message);
  }
  checkInterval(checkTimesOf(values), deadlines.written ?? {}, report);
  const restart = values.get('restart');
  const older = {
    restarts: (restart ?? 0) > 0 ? `restart = ${restart}` : null,
    stays: values.get('optional') ? 'optional = yes' : null,
    acts: values.get('monitor') ? 'monitor = yes' : null,
    unchecked: tags.includes('nostatus') ? 'the tag nostatus' : null,
  };
  checkAgreement(values, older, report);
  const standby = standbyOn(values, node);
  const shared = standby ? values.get('shared') : null;
  return {
    ...baseDefaults,
    rid,
    startMs: values.get('start_timeout') ?? timeoutMs ?? deadlines.startMs,
    stopMs: values.get('stop_timeout') ?? timeoutMs ?? deadlines.stopMs,
    probeMs: values.get('check_timeout') ?? deadlines.probeMs,
    settleMs: values.get('settle_timeout') ?? deadlines.settleMs,
    optional: values.get('optional'),
    disabled: values.get('disable'),
    monitor: values.get('monitor'),
    tags,
    subset: values.get('subset'),
    standby,
    ...(shared !== null && {isShared: shared}),
    restart,
    restartDelayMs: values.get('restart_delay'),
    requires: conditions.filter(({action}) => action === 'start'),
    stopRequires: conditions.filter(({action}) => action === 'stop'),
    workRequires: conditions.filter(({action}) => action !== 'start' && action !== 'stop'),
    triggers: triggersOf(values, actions),
    place: values.place,
    ...readRepair(values),
    ...readUrlCheck(values, report, serving.includes(family) ? undefined : 'it is not a server'),
  };
}

/**
 * Reads whether the resource runs in a container. The key `encap` may be `yes`, `no`, or the name
 * of a container section. If the key is missing, the tag `encap` counts as `yes`.
 */
export function encapsulation(
  values: Values<typeof commonKeys>,
): Pick<ResourceBase, 'encap' | 'inside'> {
  const word = values.get('encap');
  if (word === null) return {encap: values.get('tags')?.includes('encap') ?? false};
  const encap = readBoolean(word);
  return encap === null ? {encap: true, inside: resourceId(word.toLowerCase())} : {encap};
}

function requirementsOf(
  values: Values<ActionKeys>,
  action: ConditionAction,
): readonly WorkRequirement[] {
  const key = `${action}_requires` as const;
  return (values.get(key) ?? []).map((one) => ({...one, action, place: values.placeOf(key)}));
}

/**
 * True if the resource stays up on `node` even when its service does not run there. The key
 * `standby` decides this. If the key is missing, the older key `always_on` decides: it lists the
 * nodes on which the resource stays up, and the word `nodes` stands for all of them. The word
 * `drpnodes` in `always_on` has no effect.
 */
function standbyOn(values: Values<typeof commonKeys>, node: string): boolean {
  const words = values.get('always_on') ?? [];
  return values.get('standby') ?? words.some((word) => word === 'nodes' || word === node);
}

export function triggersOf(
  values: Pick<Values<typeof serviceTriggerKeys>, 'get'>,
  actions: readonly ActionName[],
): readonly Trigger[] {
  const own = triggerActions.filter((action) => actions.includes(action));
  return own.flatMap((action) =>
    moments.flatMap((moment) => {
      const command = values.get(`${moment}_${action}`);
      return command === null ? [] : [{action, moment, command}];
    }),
  );
}

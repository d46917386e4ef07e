/**
 * Checks the timing rules, and whether the configuration can give the proof that each class of
 * service needs.
 */

import {formatDuration as time} from '../../base/common/duration.ts';
import {isStrictPair} from '../times/strict-mode.ts';
import {someOf} from '../../base/common/plural.ts';
import {
  classMeanings,
  classNeeds,
  proofNeeded,
  proofRank,
  type ProofClass,
} from '../../base/common/proof.ts';
import type {ClusterDraft} from '../draft.ts';
import {deadAdvice} from './dead-advice.ts';
import type {ConfigCode} from '../findings/codes.ts';
import type {Report} from '../findings/findings.ts';
import {inequalityFaults} from './rule-faults.ts';
import {isFencedByPromotion} from '../service/service-class.ts';
import {leavesByStore, type Inequality} from '../times/inequalities.ts';
import {inequalities} from '../times/rules.ts';
import {mainNodes} from '../times/sites.ts';
import {takeoverOf} from '../times/takeover.ts';
import type {ServiceClass, ServiceConfig} from '../types.ts';
import {isUncapped} from '../options/flex.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {standbyRulesOf} from '../times/standbys.ts';
import type {ClusterConfig} from '../types.ts';

/**
 * Reports broken timing rules, and services whose required proof this configuration can not give.
 * Returns the results of all timing rules, because some callers print them.
 */
export function checkSafety(draft: ClusterDraft, report: Report): readonly Inequality[] {
  const {config, place} = draft;
  const list = inequalities({...config, place}).map((one) =>
    !one.holds && ['I1', 'I13'].includes(one.id) ? {...one, remedy: deadAdvice(draft)} : one,
  );
  for (const inequality of list) {
    const fault = inequalityFaults[inequality.id];
    if (inequality.holds || fault === undefined) continue;
    const {subject, leftMs, rightMs, remedy} = inequality;
    const message =
      `${fault.what} ${subject} is ${time(leftMs)}, but must be at least ${time(rightMs)}, ` +
      `or ${fault.danger}; see docs/reference/rules.md`;
    report(fault.code, inequality.place, message, remedy);
  }
  if (config.nodes.length > 1) {
    checkFences(draft, report);
    checkStandbys(draft, report);
    checkProofs(draft, report);
  }
  return list;
}

/**
 * If only some nodes have a fence section, reports the nodes without one. There is one finding for
 * all of them, at the first fence section.
 */
function checkFences({config}: ClusterDraft, report: Report): void {
  const [first] = config.fences;
  if (first === undefined) return;
  const without = config.nodes.filter((node) => !config.fences.some((one) => one.node === node));
  if (without.length === 0) return;
  const found = `${someOf(without)} cannot be fenced`;
  const message = `not every node has a section [fence#NODE], so ${found}`;
  report('HA_CONF_FENCE_PARTIAL', first.place, message);
}

/** Commits go on without a silent standby if it is fenced, or if a stored record leaves it out. */
function checkStandbys({config}: ClusterDraft, report: Report): void {
  for (const service of config.services) {
    const {name, resources, drpnodes} = service;
    const primary = resources.find(
      (one) => one.part === 'primary' && !one.disabled && traitsOf(one).keepsCopy?.(one) === true,
    );
    // In a pair with strict mode, fencing the standby would not release the commits either.
    if (primary === undefined || isStrictPair(service)) continue;
    const awaitsFar = drpnodes.length > 0 && traitsOf(primary).staysOnSite?.(primary) !== true;
    const {readReplicas} = standbyRulesOf(service);
    const nodes = (awaitsFar ? service.nodes : mainNodes(service)).filter(
      (node) => !readReplicas.includes(node),
    );
    // Of several standbys at one site, no commit waits for a particular one.
    if (!awaitsFar && nodes.length !== 2) continue;
    if (leavesByStore(config, service)) continue;
    const without = nodes.filter((node) => !config.fences.some((one) => one.node === node));
    if (without.length === 0) continue;
    const message =
      `${someOf(without)} cannot be fenced. If such a node fails while it is a standby, ` +
      `commits on ${name} wait until it returns, or until you run ha confirm-dead`;
    report('HA_CONF_FENCE_STANDBY', primary.place, message);
  }
}

/**
 * Warns about services that can not fail over, because this configuration can not give the proof
 * that their class requires. Also warns about class `none`, which fails over without any proof.
 * There is one warning per class, and it points to the first service of that class. A service that
 * accepts the warning gets a finding of its own, so that it hides no other.
 */
function checkProofs({config, acceptances}: ClusterDraft, report: Report): void {
  const groupsOf = (code: ConfigCode, services: readonly ServiceConfig[]) =>
    Map.groupBy(services, ({place: {file}}) =>
      acceptances.reasonFor(code, file) === undefined ? null : file,
    ).values();
  const named = (services: readonly ServiceConfig[]): string =>
    someOf(services.map(({name}) => name));
  const ofClass = (serviceClass: ServiceClass): readonly ServiceConfig[] =>
    config.services.filter(
      (one) => one.serviceClass === serviceClass && !isMovedByOrder(one) && !isUncapped(one),
    );
  for (const unproven of groupsOf('HA_CONF_CLASS_NONE', ofClass('none'))) {
    const message =
      `with class none, a node takes over ${named(unproven)} from an unreachable peer ` +
      'immediately, even though the peer may still be running its services';
    report('HA_CONF_CLASS_NONE', unproven[0]!.place, message);
  }
  if (config.takeover === 'manual') return;
  // Returns the strongest proof that a takeover of the service can get. Only the fence devices and
  // watchdogs of the service's own nodes count, because other nodes never run it.
  const proofOf = (service: ServiceConfig): ProofClass =>
    takeoverOf(config, service.serviceClass, {nodes: mainNodes(service)}).proof;
  for (const serviceClass of ['exclusive', 'data'] as const) {
    const needed = proofNeeded[serviceClass];
    const lacking = ofClass(serviceClass).filter(
      (service) => proofRank(proofOf(service)) < proofRank(needed),
    );
    for (const group of groupsOf('HA_CONF_PROOF_MISSING', lacking)) {
      const message =
        `${named(group)} will not fail over: ` +
        `class ${serviceClass} (${classMeanings[serviceClass]}) needs ${classNeeds[serviceClass]}`;
      const protectable = serviceClass === 'data' ? group.filter(isFencedByPromotion) : [];
      const hint = protectable.length > 0 ? leaseHint(named(protectable), config) : undefined;
      report('HA_CONF_PROOF_MISSING', group[0]!.place, message, hint);
    }
  }
}

function leaseHint(services: string, {quorum}: ClusterConfig): string {
  const isWritten = quorum?.leaseMs != null && quorum.isDefault !== true;
  return (
    `Add fencing. Or add a witness, bucket or disk, ${isWritten ? 'remove no_quorum, ' : ''}and ` +
    `write no class for ${services}: its data is safe with only such a lease. See ` +
    '"PostgreSQL with a lease alone" in docs/safety.md.'
  );
}

/**
 * True if the service has just one regular node, and at most further nodes at a disaster site. Such
 * a service never fails over automatically, so it needs no proof.
 */
function isMovedByOrder(service: ServiceConfig): boolean {
  return mainNodes(service).length === 1;
}

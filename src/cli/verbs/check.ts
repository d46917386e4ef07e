/**
 * `ha check` shows the errors in the configuration. It also shows how well the configuration
 * protects the services against faults.
 */

import {hungFindings} from '../../operator/forecast/hung.ts';
import {noStoreNotes} from '../../config/check/no-store.ts';
import {strictModeNotes} from '../../config/check/strict-mode.ts';
import type {Inequality} from '../../config/times/inequalities.ts';
import {draftCluster} from '../../config/draft.ts';
import {silent} from '../../config/findings/findings.ts';
import type {LoadedConfig} from '../../config/io/read-directory.ts';
import {upgradeNotes} from '../config/upgrade-notes.ts';
import {Acceptances} from '../../config/service/accept.ts';
import type {Finding} from '../../config/findings/place.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {Timeline} from '../../config/times/timeline.ts';
import {checkGuard, type Guarded, type GuardQuestion} from '../../operator/forecast/guard-check.ts';
import {asKnown} from '../../operator/forecast/guard-known.ts';
import {scenariosOf, type Scenario} from '../../operator/forecast/scenarios.ts';
import {weakWatchdogs} from '../../operator/forecast/weak-watchdogs.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {importCommand} from '../../base/host/other-products.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {blank, paragraph, type Line} from '../../operator/status/lines.ts';
import {
  gradeLines,
  guardLines,
  labelled,
  nextLines,
  resetLines,
  riskLines,
  ruleLines,
  serviceLines,
} from '../output/check-lines.ts';
import {failureLines} from '../output/failure-lines.ts';
import {bucketReports} from '../config/bucket-check.ts';
import {findingLines} from '../config/config-lines.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {daemonView, guardFacts, measuredStops} from '../config/guard-facts.ts';
import {loadConfiguration} from '../config/load-config.ts';
import {foreignAddressFindings} from '../config/foreign-addresses.ts';
import {nativeFindings} from '../config/native-findings.ts';
import {parentsNotes} from '../../config/check/parents-down.ts';
import {poolFaultLines, poolFaults} from '../config/pool-faults.ts';
import {bucketLines, shortLeaseLines} from '../output/lease-lines.ts';
import {printJson, printLines} from '../terminal/print.ts';
import {liveTimeline} from '../config/live-timeline.ts';

/**
 * Checks the configuration and prints the result. Only errors make the command fail, because the
 * daemon accepts a configuration with warnings.
 */
export async function check(invocation: Invocation): Promise<number> {
  const {world, paths, flags} = invocation;
  const loaded = await loadConfiguration(paths, {asksAgents: true});
  if (flags['upgrade'] === true) return checkUpgrade(invocation, loaded);
  const {config, inequalities, files} = loaded;
  const view = await daemonView(invocation);
  const node = files.facts.nodeName as NodeName;
  const weak = config === null ? [] : weakWatchdogs(config, files.facts);
  const weakNodes = new Set(weak.map((one) => one.node));
  const {
    line,
    findings: ofGuard,
    leaseLines,
  } = config === null
    ? {line: null, findings: [], leaseLines: []}
    : await assess(invocation, {config, node, weak: weakNodes}, view);
  const ofParents = config === null ? [] : parentsNotes(config);
  const advisers = [hungFindings, noStoreNotes, strictModeNotes];
  const advice = config === null ? [] : advisers.flatMap((findingsOf) => findingsOf(config));
  const ofCloud = config === null ? [] : await foreignAddressFindings(config, {node, view});
  const ofHost = [...ofGuard, ...ofParents, ...ofCloud, ...(await ofPoolers(config, node))];
  const ofLibrary = nativeFindings((await world.missingCalls?.()) ?? []);
  const acceptances = new Acceptances(files.texts);
  const added = [...ofHost, ...ofLibrary, ...advice].map((one) => acceptances.apply(one));
  const findings = [...loaded.findings.map(withImport), ...added];
  const all = flags['all'] === true;
  const differences = view?.differences ?? {};
  const hostIds = config === null ? [] : await poolFaults(config, node, view);
  const failing = failingProofs(view);
  const valid = config !== null && loaded.findings.every(({severity}) => severity !== 'error');
  const buckets = valid ? await bucketReports(config, node) : [];
  if (flags['json'] === true) {
    const judged = {
      directory: paths.conf,
      valid,
      findings,
      inequalities,
      weak,
      differences,
      hostIds,
      failing,
      ...(buckets.length > 0 && {buckets}),
    };
    printJson(world, {...judged, ...line});
  } else if (line === null || config === null || !valid) {
    printLines(world, [
      ...findingLines(paths.conf, findings),
      ...differenceLines(differences),
      ...refusedLines(inequalities, all),
    ]);
  } else {
    printLines(world, [
      ...findingLines(paths.conf, findings),
      ...differenceLines(differences),
      ...poolFaultLines(hostIds),
      ...(config.witness === null ? [] : witnessLines(view)),
      ...failingLines(failing),
      ...bucketLines(buckets),
      blank,
      ...failureLines(config, line),
      ...riskLines(line, weak),
      ...leaseLines,
      ...(all ? detailLines(line) : resetLines(line.guarded)),
      ...nextLines(line.services, {all, valid: true}),
    ]);
  }
  return valid ? exitCodes.done : exitCodes.configuration;
}

/** Shows what an upgrade from 0.6 changes for these files, and the errors that it would raise. */
function checkUpgrade({world, paths, flags}: Invocation, loaded: LoadedConfig): number {
  const {files} = loaded;
  const findings = loaded.findings.filter(({severity}) => severity !== 'note');
  const config = loaded.config ?? draftCluster(files, silent).config;
  const changes = upgradeNotes(config, files.texts);
  const valid = findings.every(({severity}) => severity !== 'error');
  if (flags['json'] === true) printJson(world, {directory: paths.conf, valid, findings, changes});
  else {
    const lines = changes.flatMap((text) => [blank, ...labelled('changes', 'warn', text)]);
    printLines(world, [...findingLines(paths.conf, findings), ...lines]);
  }
  return valid ? exitCodes.done : exitCodes.configuration;
}

/** Logs in to the poolers of this node's services. The client library is loaded only for that. */
async function ofPoolers(config: ClusterConfig | null, node: NodeName): Promise<Finding[]> {
  const pooled = (config?.services ?? []).filter(
    ({nodes, resources}) => nodes.includes(node) && resources.some((one) => 'poolers' in one),
  );
  if (pooled.length === 0) return [];
  const {poolerFindings} = await import('../../drivers/app/postgresql/poolers/check.ts');
  return (await Promise.all(pooled.map(poolerFindings))).flat();
}

/** If there is no configuration, but one of OpenHA or OpenSVC, the hint is to import that. */
function withImport(finding: Finding): Finding {
  const command = finding.code === 'HA_CONF_EMPTY' ? importCommand() : null;
  return command === null
    ? finding
    : {
        ...finding,
        hint: `Another cluster manager's configuration was found. To import it, run: ${command}`,
      };
}

interface Assessment {
  readonly line: Timeline & {
    readonly scenarios: readonly Scenario[];
    readonly guarded: readonly Guarded[];
  };
  readonly findings: readonly Finding[];
  readonly leaseLines: readonly Line[];
}

/** Works out what a valid configuration achieves on this machine. */
async function assess(
  invocation: Invocation,
  question: Pick<GuardQuestion, 'config' | 'node' | 'weak'>,
  view: DaemonView | null,
): Promise<Assessment> {
  const {node, weak} = question;
  const facts = await guardFacts(invocation, node, view);
  const stops = await measuredStops(invocation, question.config);
  const {guarded, findings} = checkGuard({...question, ...facts, stops});
  const config = asKnown(question.config, facts);
  const line = {...liveTimeline(config, weak, view), scenarios: scenariosOf(config, weak), guarded};
  return {line, findings, leaseLines: shortLeaseLines(config, weak)};
}

function detailLines(line: Assessment['line']): readonly Line[] {
  return [
    ...gradeLines(line),
    ...serviceLines(line.services),
    ...guardLines(line.guarded),
    ...ruleLines(line.inequalities, line.absent),
  ];
}

function differenceLines(
  differences: Readonly<Record<string, readonly string[]>>,
): readonly Line[] {
  return Object.entries(differences).flatMap(([node, lines]) => [
    blank,
    [
      {text: 'differs', tone: 'warn'} as const,
      ` from ${node}: automatic takeover is disabled until both nodes have the same configuration`,
    ],
    ...lines.flatMap((line) => paragraph(line, 2)),
  ]);
}

/**
 * Warns if the witness does not answer. The forecast assumes a working witness, so it would be
 * misleading without this warning.
 */
function witnessLines(view: DaemonView | null): readonly Line[] {
  if (view?.arbiter?.state !== 'failed') return [];
  const effect =
    'Services keep running, but takeovers that rely on the witness are not possible until ' +
    'it is reachable again.';
  const text = `This node cannot reach the witness (${view.arbiter.detail}). ${effect}`;
  return [blank, ...labelled('away', 'bad', `${text} To diagnose it, run: ha witness check`)];
}

/** The daemon tests the proofs, so that this command does not log in to a fence device. */
function failingProofs(view: DaemonView | null): readonly string[] {
  const {id, state, writeFault} = view?.arbiter ?? {};
  const isFull = state !== 'failed' && writeFault !== undefined;
  const ofFences = (view?.alarms ?? []).filter(({code}) => /^FENCE_(?:UNSURE|LIED)$/.test(code));
  return [
    ...ofFences.map(({text}) => text),
    ...(isFull ? [`${id} rejects writes: ${writeFault}`] : []),
  ];
}

function failingLines(failing: readonly string[]): readonly Line[] {
  const effect =
    'Unless another mechanism can replace it, the forecast below assumes that it works.';
  return failing.flatMap((text) => [blank, ...labelled('fails', 'bad', `${text}. ${effect}`)]);
}

/** The end of the output for a configuration with errors. */
function refusedLines(inequalities: readonly Inequality[], all: boolean): readonly Line[] {
  return [
    ...(all && inequalities.length > 0 ? ruleLines(inequalities, []) : []),
    ...nextLines([], {all, valid: false}),
  ];
}

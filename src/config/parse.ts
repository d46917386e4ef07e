/**
 * Parses the texts of the configuration directory into one checked configuration. This module reads
 * no files: it receives their texts and the data about this host. It never throws. It reports all
 * errors as findings.
 */

import {heldAddresses} from './service/held-clients.ts';
import {credentialPaths} from './cluster/arbitrator.ts';
import {checkHost, checkSecret} from './check/host.ts';
import {withTriedLimits} from './check/limit-advice.ts';
import {checkMedia} from './check/media.ts';
import {checkNames} from './check/names.ts';
import {checkPostStarts} from './check/post-start.ts';
import {checkProviderLimits} from './check/provider-limits.ts';
import {checkSafety} from './check/safety.ts';
import {decidingFiles, serviceTriggers} from './check/deciding-files.ts';
import {deepFreeze} from './deep-freeze.ts';
import {draftCluster} from './draft.ts';
import {arraySection, needsOf, storedOf} from '../drivers/types.ts';
import type {ConfigFiles} from './config-files.ts';
import {fencePrograms, fencesOn, withoutUnfit} from './check/fence-host.ts';
import {checkAlerts} from './options/alert.ts';
import type {ConfigCode} from './findings/codes.ts';
import {silent} from './findings/findings.ts';
import type {DatabasePaths} from './declare/kind.ts';
import type {Launch} from './declare/run-as.ts';
import {isPlainAddress} from '../drivers/traits.ts';
import type {ConfigOutcome} from './outcome.ts';
import type {StoredValue} from '../base/common/stored-values.ts';
import type {Finding} from './findings/place.ts';
import type {ClusterConfig, ServiceConfig} from './types.ts';
import {checkClaims, namesToResolve} from './service/claims.ts';
import {clusterFile} from './service/service-names.ts';
import {Acceptances} from './service/accept.ts';
import {collectFindings} from './findings/collect.ts';

/**
 * Release 0.6 accepted files with these errors. A daemon therefore still loads the copy that it has
 * already accepted, so that its services survive the upgrade. The status shows the error, and such
 * a service starts only on an operator's command.
 */
const toleratedIfAccepted: readonly string[] = [
  'HA_CONF_IGNORED_LINE',
  'HA_CONF_CLASS_UNSAFE',
] satisfies readonly ConfigCode[];

/** Returns true for an error that makes the daemon refuse the files. */
function isRefusing({severity, code}: Finding): boolean {
  // Only a running daemon can stop a unit that systemd has started.
  return severity === 'error' && code !== 'HA_CONF_UNIT_ENABLED';
}

/**
 * Checks all files, and returns their findings. The result has a config only if no finding is an
 * error, apart from an enabled unit and a thing that is claimed twice.
 */
export function parseConfig(files: ConfigFiles, {isAccepted = false} = {}): ConfigOutcome {
  const {report, list} = collectFindings(new Acceptances(files.texts));
  if (!files.texts.has(clusterFile) && !files.texts.has('nodes')) {
    const place = {file: files.directory, line: 0};
    report(
      'HA_CONF_EMPTY',
      place,
      `${files.directory} contains neither cluster.conf nor OpenHA's file "nodes"`,
    );
    checkSecret(files.facts.secret, report);
    return {config: null, findings: list(), inequalities: []};
  }
  const whole = draftCluster(files, report);
  const draft = {...whole, config: withoutUnfit(whole.config, files.facts)};
  checkMedia(draft, report);
  checkNames(draft, report);
  checkPostStarts(draft.config.services, report);
  checkProviderLimits(draft.config.services, report);
  arraySection.checkNames(draft.config, report);
  const services = new Set<string>(draft.config.services.map(({name}) => name));
  checkAlerts(draft.config.alerts ?? [], services, report);
  const inequalities = checkSafety(draft, report);
  checkHost(whole, files, report);
  const refused = list().some(
    (one) => isRefusing(one) && !(isAccepted && toleratedIfAccepted.includes(one.code)),
  );
  const held = withoutUnsafeStarts(draft.config, list());
  const config = {...held, ...folderSumsOf(files), ...aliasesOf(files)};
  // It comes last, so that a flood of these errors can not hide one that refuses the files.
  checkClaims(config, report);
  const findings = withTriedLimits(files, list());
  return {config: refused ? null : deepFreeze(config), findings, inequalities};
}

/** The checksums stay as they are, because nodes that still run 0.6 must agree with them. */
function withoutUnsafeStarts(config: ClusterConfig, findings: readonly Finding[]): ClusterConfig {
  const files = new Set(findings.filter(isRefusing).map(({file}) => file));
  const services = config.services.map((service): ServiceConfig =>
    files.has(service.place.file) ? {...service, orchestrate: 'no'} : service,
  );
  return {...config, services};
}

function aliasesOf({facts: {nodeName, aliases}}: ConfigFiles): Pick<ClusterConfig, 'aliases'> {
  return aliases === undefined || aliases.size === 0
    ? {}
    : {aliases: {node: nodeName, names: aliases}};
}

function folderSumsOf({texts}: ConfigFiles): Pick<ClusterConfig, 'folderSums'> {
  const sums = [...texts].flatMap(([path, sum]) =>
    path.endsWith('.d/') && sum !== '' ? [[path.slice(0, -'.d/'.length), sum] as const] : [],
  );
  return sums.length === 0 ? {} : {folderSums: new Map(sums)};
}

/**
 * The files, programs and devices of this host that must be examined before `parseConfig` can check
 * the configuration.
 */
export interface NamedPaths {
  /** Paths whose permissions are checked, because other users must not be able to change them. */
  readonly deciding: readonly string[];
  /** Paths and host names of the things that resources claim. */
  readonly things: readonly string[];
  /** Devices of this node's disk heartbeats. */
  readonly devices: readonly string[];
  /** Scripts, commands and launchers of this node's services, and their folders. */
  readonly scripts: readonly string[];
  /** Programs of the operating system that the resources call, by name without a path. */
  readonly programs: readonly string[];
  /** Programs that the resources start, each with its user and folder. */
  readonly commands: readonly Launch[];
  /** Resource agents, as `PROVIDER/NAME`, and systemd units that the services use. */
  readonly agents: readonly string[];
  readonly units: readonly string[];
  /** Files that belong to other programs. The checks need the contents of these files. */
  readonly texts: readonly string[];
  /** Files from which resources read environment variables. */
  readonly stored: readonly StoredValue[];
  /** Names of the resources in drbd.conf that the services use. */
  readonly drbd: readonly string[];
  readonly databases: readonly DatabasePaths[];
  /** True if a service holds its clients back. */
  readonly hasHolds: boolean;
  /** The interfaces to which ha adds addresses. */
  readonly addressed: readonly string[];
  /** The watchdog of this node, or null. */
  readonly watchdog: string | null;
  /** Agents and commands that fence the other nodes, and their password files. */
  readonly fencePrograms: readonly string[];
  readonly passwordFiles: readonly string[];
  /** Credentials for the witness. */
  readonly credentials: readonly string[];
}

const noPaths: Omit<NamedPaths, 'deciding'> = {
  things: [],
  devices: [],
  scripts: [],
  programs: [],
  commands: [],
  agents: [],
  units: [],
  texts: [],
  stored: [],
  drbd: [],
  databases: [],
  hasHolds: false,
  addressed: [],
  watchdog: null,
  fencePrograms: [],
  passwordFiles: [],
  credentials: [],
};

export function namedPaths(files: ConfigFiles): NamedPaths {
  const {config} = draftCluster(files, silent);
  const own = config.nodes.find((node) => node === files.facts.nodeName);
  const deciding = decidingFiles(config, own, files);
  const named = {...noPaths, deciding: [...new Set(deciding.map(({path}) => path))]};
  if (own === undefined) return named;
  const devices = config.disks.flatMap(({bucket, device}) =>
    bucket ? [] : (device.get(own) ?? []),
  );
  const services = config.services.filter((service) => service.nodes.includes(own));
  const needs = services.flatMap(({resources}) => resources.map((one) => needsOf(one, files)));
  const watchdog = config.watchdogs.get(own)?.device ?? null;
  const fences = fencesOn(config, own);
  const passwordFiles = fences.flatMap(({method}) =>
    method.kind === 'agent' && method.passwordFile !== null ? [method.passwordFile] : [],
  );
  const credentials = [
    ...credentialPaths(config.witness, own).map(({path}) => path),
    ...config.arrays.flatMap(arraySection.files),
  ];
  const arrayPrograms = config.arrays.flatMap(arraySection.programs);
  return {
    ...named,
    things: namesToResolve(config),
    devices: [...new Set(devices)],
    scripts: [
      ...new Set([...needs.flatMap(({scripts}) => scripts), ...services.flatMap(serviceTriggers)]),
    ],
    programs: [
      ...new Set([
        ...needs.flatMap(({programs, anyProgram}) => [...programs, ...anyProgram]),
        ...arrayPrograms,
      ]),
    ],
    commands: needs.flatMap(({commands}) => commands),
    agents: [...new Set(needs.flatMap(({agents}) => agents))],
    units: [...new Set(needs.flatMap(({units}) => units))],
    texts: [...new Set(needs.flatMap(({texts}) => texts))],
    stored: services.flatMap(({resources}) => resources.flatMap(storedOf)),
    drbd: [...new Set(needs.flatMap(({drbd}) => drbd))],
    databases: needs.flatMap(({databases}) => databases),
    hasHolds: services.some(({resources}) => heldAddresses(resources).length > 0),
    addressed: services.flatMap(({resources}) =>
      resources.filter(isPlainAddress).map(({device}) => device),
    ),
    watchdog,
    fencePrograms: [...new Set(fences.flatMap(fencePrograms))],
    passwordFiles: [...new Set(passwordFiles)],
    credentials: [...new Set(credentials)],
  };
}

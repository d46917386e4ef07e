/**
 * Lets the daemon start with the last accepted configuration when the files on disk have errors, so
 * that a typo does not keep the node's services down. The fallback is reported.
 *
 * A service whose file has since been deleted is still in the old configuration, but is only ever
 * stopped.
 */

import {silent} from '../../config/findings/findings.ts';
import {readIni, unquote} from '../../config/read/ini.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {admit, type DurableFacts} from '../../engine/index.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {readAccepted, type KeptFiles, type AcceptedFiles} from './accepted-files.ts';
import {dateOf} from './files-alarm.ts';
import {findingLine} from '../log/findings-text.ts';
import {lastDigest, usesNewDefaults, withFormerDefaults} from './former-defaults.ts';
import type {DaemonOptions} from '../process/options.ts';
import type {Conf, RefusedConf} from './read-conf.ts';
import type {StartFailure} from '../process/start-failure.ts';
import {clusterFile} from '../../config/service/service-names.ts';
import {readInChild} from './reader.ts';

/** Describes a start with the last accepted configuration instead of the files on disk. */
export interface Former {
  /** When the files that the daemon uses were accepted, RFC 3339. */
  readonly acceptedAt: string;
  readonly refused: RefusedConf;
  /**
   * True if the files on disk differ from the last accepted files, which this daemon uses. The
   * configuration was then edited, so other nodes might already run with a newer one.
   */
  readonly differs: boolean;
}

export interface StartConf extends Conf {
  /**
   * Set if the daemon has refused the files on disk and has fallen back to the last configuration
   * that it accepted. Null if it uses the files on disk.
   */
  readonly former: Former | null;
  /** The files on disk, if the last accepted ones stay in force until the other nodes agree. */
  readonly proposed?: Conf;
  /** The last accepted configuration, if the daemon uses other files without such an agreement. */
  readonly replaced?: Conf;
  /** The last accepted configuration, if the daemon uses other files. It shows what was renamed. */
  readonly before?: ClusterConfig;
}

/** OpenHA's file `services`, which has one line for each service. */
const openhaServices = 'services';
/**
 * The stored files expire if no daemon has used them for this many ms. The node may have missed
 * configuration changes in that time.
 */
const unusedMsMax = 7 * 86_400_000;

/**
 * Loads the last accepted configuration. `refused` is the error about the files on disk. If the
 * last accepted configuration can not be used either, returns `refused` with an extra line that
 * says why.
 */
export async function useFormer(
  options: DaemonOptions,
  refused: RefusedConf,
  wallMs: number,
): Promise<Result<StartConf, StartFailure>> {
  const kept = await readAccepted(options.state);
  if (kept.ok && kept.value === null) return err(refused);
  const fault = kept.ok ? whyNot(kept.value!, {options, refused, wallMs}) : kept.error;
  if (!kept.ok || fault !== null) return err(withLine(refused, fault ?? ''));
  const {accepted} = kept.value!;
  const {texts, keys, acceptedAt} = accepted;
  const read = await readKept(options, accepted);
  if (!read.ok) return read;
  const judged = read.value;
  if (judged.config === null) {
    const first = judged.findings.find(({severity}) => severity === 'error')!;
    return err(withLine(refused, `they have errors too: ${findingLine(first)}`));
  }
  const former = {acceptedAt, refused, differs: !isSame(texts, refused.files.texts)};
  const config = withoutRemoved(judged.config, refused);
  return ok({...judged, config, keys, former, readMs: wallMs});
}

/** Decides between valid files on disk and the configuration that was last in force here. */
export async function withAccepted(
  options: DaemonOptions,
  files: StartConf,
  {facts: saved, bootId}: {readonly facts: DurableFacts; readonly bootId: string},
): Promise<Result<StartConf, StartFailure>> {
  const kept = await readAccepted(options.state);
  if (!kept.ok || kept.value === null) return ok(files);
  const {texts, cluster, node} = kept.value.accepted;
  const isOwn = cluster === files.config.name && node === options.nodeName;
  const isUnchanged = isSame(texts, files.files.texts);
  if (!isOwn || (isUnchanged && !usesNewDefaults(files.config))) return ok(files);
  // The saved state has the checksum only if the configuration has ever been changed.
  const activeDigest = saved.node.configDigest ?? (await lastDigest(options.state));
  if (isUnchanged && activeDigest === files.config.digest) return ok(files);
  // Without an answer the daemon must not start: the files on disk may lack the nodes' agreement.
  const read = await readAsActive(options, kept.value.accepted, activeDigest);
  if (!read.ok) return read;
  const {config} = read.value;
  if (config === null || isSame(read.value.files.texts, files.files.texts)) return ok(files);
  if (files.former !== null)
    return ok({...files, ...read.value, config: withoutRemoved(config, files.former.refused)});
  const accepted = {...files, ...read.value, config, findings: files.findings};
  const {way} = admit(files.config, {config, saved, bootId});
  if (way === 'propose') return ok({...accepted, proposed: files});
  return ok({...files, before: config, ...(way === 'try' && {replaced: accepted})});
}

/** Reads the last accepted files with the defaults under which they were active. */
async function readAsActive(
  options: DaemonOptions,
  accepted: AcceptedFiles,
  activeDigest: string | null,
): ReturnType<typeof readKept> {
  const read = await readKept(options, accepted);
  const config = read.ok ? read.value.config : null;
  if (config === null || config.digest === activeDigest) return read;
  const texts = withFormerDefaults(accepted.texts, config);
  if (texts === null) return read;
  const former = await readKept(options, {...accepted, texts});
  return !former.ok || former.value.config?.digest === activeDigest ? former : read;
}

function readKept({conf: directory, nodeName}: DaemonOptions, {texts, lost}: AcceptedFiles) {
  return readInChild({directory, nodeName, given: {texts, lost}}, {priority: 'urgent'});
}

/** Returns the log lines that say that the daemon has started with an earlier configuration. */
export function formerLines({acceptedAt, refused}: Former): readonly string[] {
  const errors = refused.findings.filter(({severity}) => severity === 'error');
  return [
    'the configuration files on disk have errors, so the daemon started with the files accepted ' +
      `on ${dateOf(acceptedAt)}`,
    ...(errors.length === 0 ? refused.lines : errors.map(findingLine)),
    'Fix the errors that "ha check" lists, then run: ha daemon reload',
  ];
}

function withLine(refused: RefusedConf, why: string): StartFailure {
  const line = `the last accepted configuration files cannot be used: ${why}`;
  return {...refused, lines: [...refused.lines, line]};
}

/** Returns why the last accepted files can not be used, or null if they can. */
function whyNot(
  {accepted, usedMs}: KeptFiles,
  start: {
    readonly options: DaemonOptions;
    readonly refused: RefusedConf;
    readonly wallMs: number;
  },
): string | null {
  const {nodeName, state} = start.options;
  if (accepted.node !== nodeName) return `they were saved by another node, ${accepted.node}`;
  const named = clusterNamed(start.refused);
  if (named !== null && named !== accepted.cluster) {
    return (
      `they are for cluster ${accepted.cluster}, ` +
      `but the cluster name in ${clusterFile} is now ${named}`
    );
  }
  const unusedMs = start.wallMs - usedMs;
  if (unusedMs <= unusedMsMax) return null;
  const path = `${state}/accepted-files.json`;
  const text = `they were last used ${formatDuration(unusedMs)} ago and might be outdated`;
  return `${text}. If they are still correct, run "touch ${path}" and start the daemon again`;
}

/** False if other users can change the file, so that its content can not be trusted. */
function isOurs({files: {directory, facts}}: RefusedConf, name: string): boolean {
  return !facts.writers?.has(directory) && !facts.writers?.has(`${directory}/${name}`);
}

function clusterNamed(refused: RefusedConf): string | null {
  const text = refused.files.texts.get(clusterFile);
  if (text === undefined || !isOurs(refused, clusterFile)) return null;
  const section = readIni(clusterFile, text, silent).sections.find(({name}) => name === 'cluster');
  const entry = section?.entries.find(({key}) => key === 'name');
  return entry === undefined ? null : unquote(entry.raw);
}

/** What the scripts contain does not count. */
function isSame(left: ReadonlyMap<string, string>, right: ReadonlyMap<string, string>): boolean {
  const isKept = ([name, text]: readonly [string, string]): boolean =>
    name.endsWith('/') ? right.has(name) : right.get(name) === text;
  return left.size === right.size && [...left].every(isKept);
}

/**
 * Marks the services that are in the old configuration, but have since been removed from the files
 * on disk. Such a service can still be stopped if it is running.
 *
 * Nothing is disabled if cluster.conf and OpenHA's `nodes` file are both missing. The configuration
 * directory is then probably just not mounted.
 */
function withoutRemoved(config: ClusterConfig, refused: RefusedConf): ClusterConfig {
  const {texts} = refused.files;
  const isThere = texts.has(clusterFile) || texts.has('nodes');
  if (!isThere) return config;
  const isRemoved = ({name, place: {file}}: ServiceConfig): boolean => {
    if (!isOurs(refused, file)) return false;
    const text = texts.get(file);
    if (text !== undefined) return file === openhaServices && !text.split(/\s+/).includes(name);
    // A file that could not be read is missing from `texts`, just like a deleted file. But if an
    // error or warning names the file, it still exists, so its service was not removed.
    const isTold = refused.findings.some((finding) => finding.file === file);
    return !isTold && !texts.has(`${name}.conf`) && !texts.has(`${name}.env`);
  };
  const services = config.services.map((service): ServiceConfig =>
    isRemoved(service) ? {...service, orchestrate: 'no', removed: true} : service,
  );
  return {...config, services};
}

/**
 * Receives the configuration files of a service (`sync#i0`) from a node that has offered them. The
 * daemon checks the files like `ha check`, and installs all of them or none. Running services are
 * not affected.
 */

import {newDoubleClaims} from '../../config/service/claims.ts';
import {err, messageOf, ok, type Result} from '../../base/common/result.ts';
import {
  changedMsOf,
  definingFile,
  judgeOffer,
  parseBundle,
  type Bundle,
  type OfferVerdict,
} from '../../config/edit/bundle.ts';
import {differenceLines} from '../../config/edit/differences.ts';
import {installBundle} from '../files/install.ts';
import {readBundle, sumOf} from '../../config/io/service-bundle.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import type {Request} from '../../operator/control/types.ts';
import {run} from '../../base/host/run.ts';
import type {SavedMap} from '../../base/host/saved-map.ts';
import {commandLine} from '../../base/common/shell-word.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {filesRid} from '../../base/common/sync-verbs.ts';
import {errorsFirst, findingLine} from '../log/findings-text.ts';
import {bundleEntries} from './entries.ts';
import {membersOf, type End, type SyncPorts} from './ports.ts';
import {readInChild} from '../files/reader.ts';
import {askPeer} from '../peers/ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';

export type Offer = Extract<Request, {readonly op: 'sync-offer'}>;

export interface ReceiveContext {
  readonly ports: SyncPorts;
  readonly records: SavedMap<string>;
  /** Masks a secret. Masked values can be compared, but do not reveal the secret. */
  readonly hide: (value: string) => string;
}

/** Time limit to get the files from the node that has offered them, ms. */
const fetchMs = 20_000;
/** Time limit for a postsync command, ms. */
const postsyncMs = 60_000;
/** Maximum number of configuration problems that a response lists. */
const findingsShown = 10;

interface Received {
  readonly bundle: Bundle;
  readonly sum: string;
}

export async function receiveFiles(
  from: NodeName,
  offer: Offer,
  context: ReceiveContext,
): Promise<End> {
  const {ports, records} = context;
  const {service} = offer;
  const held = await readBundle(ports.directory, service);
  if (!held.ok) return {exit: exitCodes.failed, text: held.error.message};
  const verdict = judgeOffer(heldFiles(held.value, offer, context), offer);
  if (verdict === 'same') {
    await records.keep(service, offer.sum);
    return {exit: exitCodes.done, text: 'already has the same files'};
  }
  const received = await fetchFiles(from, offer, ports);
  if (!received.ok) return {exit: exitCodes.failed, text: received.error};
  const lines = changes(held.value, received.value.bundle, {from, context});
  if (verdict !== 'take') return refusal(verdict, {from, own: ports.node, service, lines});
  const judged = await judge(received.value.bundle, {from, context});
  if (!judged.ok) return {exit: exitCodes.configuration, text: judged.error};
  if (offer.dryRun) return {exit: exitCodes.done, text: ['would be updated:', ...lines].join('\n')};
  return install(received.value, judged.value, {from, lines, context});
}

function heldFiles(
  bundle: Bundle | null,
  {service}: Offer,
  {ports, records}: ReceiveContext,
): Parameters<typeof judgeOffer>[0] {
  if (bundle === null) return null;
  const base = records.get(service) ?? null;
  const runs = ports.mayRun(service);
  return {sum: sumOf(bundle), changedMs: changedMsOf(bundle), base, runs};
}

async function fetchFiles(
  from: NodeName,
  {service, sum}: Offer,
  ports: SyncPorts,
): Promise<Result<Received, string>> {
  const answer = await askPeer(
    ports,
    from,
    {op: 'config-files', service},
    {deadline: Deadline.in(fetchMs)},
  );
  if (answer.exit !== exitCodes.done) return err(`the files could not be received: ${answer.text}`);
  const parsed = parseBundle(answer.data, service);
  if (!parsed.ok) return err(parsed.error.message);
  if (sumOf(parsed.value) !== sum) return err(`the files on ${from} have just changed: try again`);
  return ok({bundle: parsed.value, sum});
}

interface Around {
  readonly from: NodeName;
  readonly context: ReceiveContext;
}

/** Lists the changes that the new files would make on this node, by file and key. */
function changes(held: Bundle | null, coming: Bundle, {from, context}: Around): readonly string[] {
  if (held === null) return [`${definingFile(coming)?.path ?? coming.service}: new`];
  const hide = (value: string): string => context.hide(value);
  const names = {ours: context.ports.node, theirs: from};
  return differenceLines(bundleEntries(held, hide), bundleEntries(coming, hide), names);
}

const refusals: Readonly<Record<Exclude<OfferVerdict, 'take' | 'same'>, string>> = {
  'runs-here': 'refused: the service runs on the receiving node',
  'changed-here': 'refused: the files were changed on the receiving node since the last sync',
  'newer-here': 'refused: the receiving node has newer files',
};

function refusal(
  verdict: keyof typeof refusals,
  about: {
    readonly from: string;
    readonly own: string;
    readonly service: string;
    readonly lines: readonly string[];
  },
): End {
  const {from, own, service, lines} = about;
  const text = [
    refusals[verdict],
    ...lines.map((line) => `  ${line}`),
    `To use the files of ${own}: ha sync nodes ${service} --node ${own} --force`,
    `To use the files of ${from}: ha sync nodes ${service} --node ${from} --force`,
  ];
  return {exit: exitCodes.unsafe, text: text.join('\n')};
}

interface Judged {
  readonly config: ClusterConfig;
  readonly service: ServiceConfig;
}

/**
 * Checks the files as `ha check` would on this node, with the new files in place of the old ones.
 */
async function judge(bundle: Bundle, {from, context}: Around): Promise<Result<Judged, string>> {
  const {ports} = context;
  const {directory, node} = ports;
  const read = await readInChild({directory, nodeName: node, bundle});
  if (!read.ok) return err(['refused: the old files are kept:', ...read.error.lines].join('\n  '));
  const {config, findings} = read.value;
  const errors = config === null ? findings : newDoubleClaims(ports.config(), config, findings);
  if (config === null || errors.length > 0) {
    const lines = errorsFirst(errors).slice(0, findingsShown).map(findingLine);
    const heading = 'refused: the old files are kept, because the new files have errors:';
    return err([heading, ...lines].join('\n  '));
  }
  const service = config.services.find((one) => one.name === bundle.service);
  if (service === undefined) return err('refused: the new files do not define the service');
  const members = membersOf(service);
  const stranger = [node, from].find((name) => !members.includes(name));
  if (stranger === undefined) return ok({config, service});
  return err(`refused: ${stranger} is in neither "nodes" nor "drpnodes" of ${service.name}`);
}

async function install(
  {bundle, sum}: Received,
  judged: Judged,
  {from, lines, context}: Around & {readonly lines: readonly string[]},
): Promise<End> {
  const {ports, records} = context;
  const {name} = judged.service;
  let installed;
  try {
    installed = await installBundle(ports.directory, bundle);
  } catch (error) {
    return {exit: exitCodes.failed, text: `the new files cannot be written: ${messageOf(error)}`};
  }
  const reloaded = await ports.reload(`sync of ${from}`);
  if (reloaded.exit !== exitCodes.done) {
    await installed.undo();
    const again = await ports.reload(`sync of ${from}, undone`);
    const text =
      `the daemon could not load the new files: ${reloaded.text}\n` +
      `The previous files were restored. Result of reloading them: ${again.text}`;
    return {exit: exitCodes.failed, text};
  }
  await installed.keep();
  await records.keep(name, sum);
  ports.log(name, filesRid, `installed the configuration files from ${from}: ${lines.join('; ')}`);
  const said = [`updated (${lines.length} changed)`, ...lines.map((line) => `  ${line}`)];
  if (ports.config().digest !== judged.config.digest) {
    said.push(
      '  the files are not active until every node has the same ones. To apply them ' +
        'everywhere, run: ha apply',
    );
  }
  const postsync = await runPostsync(judged.service, ports);
  if (postsync !== null) said.push(`  ${postsync.text}`);
  return {exit: postsync?.exit ?? exitCodes.done, text: said.join('\n')};
}

/** Runs the configured postsync command of this node. Returns why it failed, or null. */
async function runPostsync(service: ServiceConfig, ports: SyncPorts): Promise<End | null> {
  const argv = service.filesCopy?.postsync ?? null;
  if (argv === null) return null;
  const line = commandLine(argv);
  ports.log(service.name, filesRid, `postsync: ${line}`);
  const environment = {
    HA_CONF: ports.directory,
    HA_STATE: ports.state,
    HA_SERVICE: service.name,
    HA_NODE: ports.node,
    HA_ACTION: 'postsync',
    HA_RESOURCE: filesRid,
  };
  const signal = new AbortController().signal;
  const {kind, code} = await run({argv, deadlineMs: postsyncMs, signal, environment});
  if (kind === 'exited' && code === 0) return null;
  const how = kind === 'exited' ? `exited with code ${code}` : `failed (${kind})`;
  return {
    exit: exitCodes.failed,
    text: `the new files are installed, but the postsync command "${line}" ${how}`,
  };
}

/**
 * Decides what `ha init` writes. At a terminal it asks for the settings that the options do not
 * give. Pressing Enter accepts the default, which is shown in brackets.
 */

import type {InitialChoice} from '../../config/edit/initial.ts';
import {bucketUrlFault} from '../../config/cluster/bucket.ts';
import {parseAddress, sameAddress} from '../../base/common/ip-address.ts';
import {isName} from '../../base/common/ids.ts';
import {nodesMax} from '../../base/common/limits.ts';
import {printable} from '../../operator/status/text.ts';
import type {Flags} from '../command-line/parse.ts';
import type {World} from '../terminal/process-context.ts';
import {whyNotEmpty} from './empty-disk.ts';
import type {Sight} from './sight.ts';

export interface Circumstances {
  readonly flags: Flags;
  readonly ownName: string;
  /** The IP addresses of this machine. If absent, `--addresses` is not compared with them. */
  readonly localAddresses?: readonly string[];
  /** The configuration directory. */
  readonly conf?: string;
  readonly openha: {readonly nodes: readonly string[] | null; readonly monitor: boolean};
}

/** The command gives up after this many invalid answers. */
const triesMax = 5;
const interfacePattern = /^[^\s/:@,]{1,15}$/;

/**
 * Returns the settings from the options alone, without asking. Returns an error message if an
 * option is invalid.
 */
export async function chooseByOptions(given: Circumstances): Promise<InitialChoice | string> {
  const {flags, ownName, openha} = given;
  const nodes = wordsOf(flags['nodes']) ?? openha.nodes ?? [ownName];
  const interfaces = wordsOf(flags['iface']) ?? [];
  const disk = typeof flags['disk'] === 'string' ? flags['disk'] : null;
  const wrong =
    differenceOf(nodes, openha.nodes) ??
    faultOfNodes(nodes) ??
    faultOfInterfaces(interfaces) ??
    (interfaces.length > 0 && openha.monitor
      ? `--iface is not allowed: OpenHA's file "monitor" already defines the heartbeats`
      : null) ??
    (disk === null ? null : await faultOfDisk(disk));
  if (wrong !== null) return wrong;
  const cloud = cloudChoice(given, nodes);
  if (typeof cloud === 'string') return cloud;
  const files = [
    ...(openha.nodes === null ? [] : (['nodes'] as const)),
    ...(openha.monitor ? (['monitor'] as const) : []),
  ];
  return {nodes, interfaces, disk, openha: files, ...cloud};
}

function cloudChoice(
  given: Circumstances,
  nodes: readonly string[],
): Pick<InitialChoice, 'addresses' | 'bucket'> | string {
  const {flags, conf, openha} = given;
  const addresses = wordsOf(flags['addresses']);
  const url = typeof flags['bucket'] === 'string' ? flags['bucket'] : null;
  if (addresses !== null && (flags['iface'] !== undefined || openha.monitor))
    return (
      '--addresses defines the heartbeat links, so it cannot be combined with --iface or with ' +
      'OpenHA\'s file "monitor"'
    );
  if (addresses?.some((one) => parseAddress(one) === null) === true)
    return '--addresses must list IP addresses';
  if (
    addresses !== null &&
    (addresses.length !== nodes.length || new Set(addresses).size < nodes.length)
  )
    return `--addresses must list one address for each of ${nodes.join(', ')}`;
  const swapped = addresses === null ? null : faultOfOrder(given, nodes, addresses);
  if (swapped !== null) return swapped;
  if (url !== null && flags['disk'] !== undefined) return 'choose either --disk or --bucket';
  const fault = url === null ? null : bucketUrlFault(url);
  if (fault !== null) return `the URL of --bucket ${fault}, as in https://STORE/BUCKET/FOLDER`;
  return {
    ...(addresses && {addresses}),
    ...(url !== null && {bucket: {url, file: `${conf}/bucket.key`}}),
  };
}

/**
 * Finds an address of this machine that `--addresses` gives to another node. Nodes that share one
 * machine are no mistake, because this node's own address is then local too.
 */
function faultOfOrder(
  {ownName, localAddresses = []}: Circumstances,
  nodes: readonly string[],
  addresses: readonly string[],
): string | null {
  const local = localAddresses.flatMap((text) => parseAddress(text) ?? []);
  const isLocal = addresses.map((text) =>
    local.some((one) => sameAddress(one, parseAddress(text)!)),
  );
  const [own, found] = [nodes.indexOf(ownName), isLocal.indexOf(true)];
  if (own < 0 || found < 0 || isLocal[own] === true) return null;
  return (
    `--addresses gives ${addresses[found]} to ${nodes[found]}, but that address belongs to this ` +
    `machine, ${ownName}. List the addresses in the order of the nodes: ${nodes.join(', ')}`
  );
}

/**
 * Prompts for each option that is missing from the command line. Returns the given options merged
 * with the answers. Null at the end of the input, or after too many invalid answers.
 */
export async function askForRest(
  world: World,
  given: Circumstances,
  sight: Sight,
): Promise<Flags | null> {
  const flags: Record<string, Flags[string]> = {...given.flags};
  for (const question of questionsOf(given, sight)) {
    if (flags[question.option] !== undefined) continue;
    const answer = await askUntilRight(world, question);
    if (answer === null) return null;
    if (answer !== '') flags[question.option] = answer;
  }
  return flags;
}

interface Question {
  readonly option: 'nodes' | 'iface' | 'disk';
  /** Lines that explain the question. */
  readonly about: string;
  readonly text: string;
  /** The default, used if the user only presses Enter. An empty string leaves the option unset. */
  readonly fallback: string;
  readonly read: (answer: string) => string;
  readonly faultOf: (value: string) => string | null | Promise<string | null>;
}

function questionsOf({ownName, openha, flags}: Circumstances, sight: Sight): readonly Question[] {
  const questions: Question[] = [];
  if (openha.nodes === null) questions.push(nodesQuestion(ownName, sight));
  const hasLinks = openha.monitor || flags['addresses'] !== undefined;
  if (!hasLinks && sight.interfaces.length > 0) questions.push(linksQuestion(sight));
  if (sight.disks.length > 0 && flags['bucket'] === undefined) questions.push(diskQuestion(sight));
  return questions;
}

function nodesQuestion(ownName: string, {neighbours}: Sight): Question {
  const others = neighbours.filter((name) => name !== ownName);
  const seen = others.length === 0 ? '' : `Hosts seen on the network: ${others.join(' ')}\n`;
  return {
    option: 'nodes',
    about: `List the nodes. Use the name that "uname -n" prints on each of them.\n${seen}`,
    text: `Nodes [${ownName}]: `,
    fallback: ownName,
    read: (answer) => answer,
    faultOf: (value) => {
      const nodes = wordsOf(value) ?? [];
      const lacks = nodes.includes(ownName)
        ? null
        : `This machine, ${ownName}, must be one of the nodes.`;
      return faultOfNodes(nodes) ?? lacks;
    },
  };
}

function linksQuestion({interfaces}: Sight): Question {
  const lines = interfaces.map(({name, address}) => `  ${printable(name)}  ${address}\n`);
  const names = interfaces.map(({name}) => name).join(' ');
  return {
    option: 'iface',
    about: 'Interfaces for heartbeats. Use at least two, on different switches.\n' + lines.join(''),
    text: `Interfaces [${printable(names)}]: `,
    fallback: names,
    read: (answer) => answer,
    faultOf: (value) => faultOfInterfaces(wordsOf(value) ?? []),
  };
}

function diskQuestion({disks}: Sight): Question {
  const lines = disks.map((path, index) => `  ${index + 1}  ${printable(path)}\n`);
  return {
    option: 'disk',
    about:
      'With a shared disk, ha can prove that an unreachable node has stopped its services.\n' +
      'Heartbeats will overwrite the disk you choose. These disks are empty:\n' +
      lines.join(''),
    text: 'Number of the shared disk [none]: ',
    fallback: '',
    read: (answer) => disks[Number(answer) - 1] ?? answer,
    faultOf: faultOfDisk,
  };
}

async function askUntilRight(world: World, question: Question): Promise<string | null> {
  world.stderr.write(question.about);
  for (let tries = 0; tries < triesMax; tries += 1) {
    const answer = await world.ask(question.text);
    if (answer === null) return null;
    const typed = answer.trim();
    const isNone = typed === 'none';
    if (typed === '' || (isNone && question.fallback === '')) return question.fallback;
    const value = question.read(typed);
    const fault = isNone ? 'At least one is needed.' : await question.faultOf(value);
    if (fault === null) return value;
    world.stderr.write(`${printable(fault)}\n`);
  }
  return null;
}

export function wordsOf(text: unknown): readonly string[] | null {
  return typeof text === 'string' ? text.split(/[\s,]+/).filter((word) => word !== '') : null;
}

export function faultOfNodes(nodes: readonly string[]): string | null {
  const wrong = nodes.find((name) => !isName(name));
  if (wrong !== undefined)
    return `--nodes: "${wrong}" is not a valid node name; use the output of uname -n`;
  if (new Set(nodes).size !== nodes.length) return '--nodes lists a node twice';
  if (nodes.length === 0) return '--nodes needs at least one name';
  if (nodes.length > nodesMax)
    return `--nodes lists ${nodes.length} nodes, but a cluster can have at most ${nodesMax}`;
  return null;
}

function differenceOf(nodes: readonly string[], openha: readonly string[] | null): string | null {
  if (openha?.length === 0) return `OpenHA's file "nodes" lists no node`;
  if (openha === null || [...nodes].sort().join(' ') === [...openha].sort().join(' ')) return null;
  return (
    `--nodes differs from OpenHA's file "nodes" ` +
    `(${openha.join(' ')}): use the same names, or omit --nodes`
  );
}

function faultOfInterfaces(names: readonly string[]): string | null {
  const wrong = names.find((name) => !interfacePattern.test(name));
  if (wrong !== undefined) return `--iface must list interface names, but contains "${wrong}"`;
  return new Set(names).size === names.length ? null : '--iface lists an interface twice';
}

async function faultOfDisk(path: string): Promise<string | null> {
  if (!/^\/\S+$/.test(path)) return `--disk must be an absolute path, but is "${path}"`;
  const found = await whyNotEmpty(path);
  return found === null ? null : `--disk ${path} cannot be used for heartbeats: ${found}`;
}

/** OpenHA's command `hb`. */

import {unknownHost} from '../../config/unknown-host.ts';
import {parseConfig} from '../../config/parse.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {openhaLinks, type OpenhaLine as LinkLine} from '../../operator/status/openha.ts';
import {printable} from '../../operator/status/text.ts';
import {askPart, explainFailure, viewOf} from '../ask-daemon/ask.ts';
import {loadConfiguration} from '../config/load-config.ts';
import {editFile} from './edit-file.ts';
import {readMonitor, type MonitorLine} from '../../config/read/openha-lines.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {OpenhaLine} from './openha-line.ts';
import {openhaUsage} from './usage.ts';

/**
 * Prints the links for `hb -s`. If no daemon answers, every link is shown as DOWN, as in OpenHA.
 */
export async function showLinks(line: OpenhaLine): Promise<number> {
  const {world, paths} = line;
  const {files} = await loadConfiguration(paths);
  // Parse the files again, this time without checking that this host has the devices and
  // interfaces. A link with a missing device must still appear in the list.
  const {config} = parseConfig({...files, facts: unknownHost(files.facts.nodeName)});
  if (config === null) {
    world.stderr.write(
      `The configuration in ${printable(paths.conf)} has errors. To list them, run: ha check\n`,
    );
    return exitCodes.configuration;
  }
  const answer = await askPart(line, {node: null, about: null});
  const view = answer.ok ? viewOf(answer.value) : null;
  const lines = monitorLines(config, files.texts.get('monitor'));
  world.stdout.write(openhaLinks(view, lines, localDate));
  if (answer.ok) return view === null ? exitCodes.failed : exitCodes.done;
  return explainFailure(line, answer.error);
}

const months = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');

/** Returns a time such as `Feb 19 20:59:57`, in the time zone of this machine. */
export function localDate(instantMs: number): string {
  const date = new Date(instantMs);
  const two = (value: number): string => String(value).padStart(2, '0');
  const time = [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':');
  return `${months[date.getMonth()]!} ${two(date.getDate())} ${time}`;
}

/** The options of `hb -a` and `hb -r`, in the order of the fields in a line of the monitor file. */
const fieldOptions = ['-n', '-t', '-i', '-d', '-p', '-T'] as const;

/** `hb -a` adds a line to the monitor file, and `hb -r` removes one. */
export async function editLinks(
  line: OpenhaLine,
  option: '-a' | '-r',
  words: readonly string[],
): Promise<number> {
  const fields = fieldsOf(words);
  if (fields === null) {
    line.world.stderr.write(openhaUsage);
    return exitCodes.usage;
  }
  const {addMonitorLine, removeMonitorLine} = await import('../../config/edit/openha.ts');
  const adding = option === '-a';
  const verb = adding ? 'Add' : 'Remove';
  return editFile(line, {
    file: 'monitor',
    edit: (text) => (adding ? addMonitorLine(text, fields) : removeMonitorLine(text, fields)),
    done: `${verb} heartbeat done.\n`,
    failed: `${verb} heartbeat failed.\n`,
  });
}

/**
 * Converts the options of `hb -a` or `hb -r` to the fields of a line in the monitor file: node,
 * type, interface, address, port and timeout. Fields that were not given are left out. Returns null
 * if an option is unknown or has no value.
 */
function fieldsOf(words: readonly string[]): readonly string[] | null {
  const values = new Map<string, string>();
  for (let at = 0; at < words.length; at += 2) {
    const option = fieldOptions.find((candidate) => candidate === words[at]);
    const value = words[at + 1];
    if (option === undefined || value === undefined) return null;
    values.set(option, value);
  }
  return fieldOptions.flatMap((option) => values.get(option) ?? []);
}

// Returns the lines that `hb -s` prints, one for each node and link. They have the same order as in
// OpenHA's file `monitor`. If there is no such file, the lines are grouped by node.

function monitorLines(config: ClusterConfig, monitor: string | undefined): readonly LinkLine[] {
  const known = config.nodes.flatMap((node) => nodeLines(config, node));
  if (monitor === undefined) return known;
  return readMonitor(monitor, () => undefined).map((line) => {
    const label = labelOf(line);
    const found = known.find((one) => one.node === line.node && one.label === label);
    return found ?? {node: line.node, medium: '', label};
  });
}

function labelOf(line: MonitorLine): string {
  return 'device' in line
    ? `${line.device}:${line.block}`
    : `${line.iface}:${line.address}:${line.port}`;
}

function nodeLines(config: ClusterConfig, node: NodeName): readonly LinkLine[] {
  const links = config.links.flatMap((link) => {
    const end = link.ends.get(node);
    const to = end?.sendTo[0];
    if (end === undefined || to === undefined) return [];
    const label = `${end.iface ?? 'any'}:${to.address}:${to.port}`;
    return [{node, medium: link.id, label}];
  });
  const disks = config.disks.flatMap((disk) => {
    const device = disk.device.get(node);
    const block = disk.slotBlock.get(node);
    if (device === undefined || block === undefined) return [];
    return [{node, medium: disk.id, label: `${device}:${block}`}];
  });
  return [...links, ...disks];
}

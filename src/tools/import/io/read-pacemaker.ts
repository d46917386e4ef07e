/**
 * Reads a Pacemaker configuration, and the corosync.conf in the same directory. No file is changed.
 */

import {isIP} from 'node:net';
import {dirname, join} from 'node:path';
import {isName} from '../../../base/common/ids.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {blocksOf, type Statement} from '../keepalived/blocks.ts';
import type {Network} from '../links.ts';
import {Notes} from '../notes.ts';
import {Cib} from '../pacemaker/cib.ts';
import {planOf} from '../pacemaker/convert.ts';
import {readCrm} from '../pacemaker/crm.ts';
import {readPcs} from '../pacemaker/pcs.ts';
import {attribute, below, readCibXml, type Element} from '../pacemaker/xml.ts';
import {filesOf} from '../plan.ts';
import type {Imported} from '../types.ts';
import {addressesOf, readText, type SourceOptions} from './source.ts';

/**
 * The maximum size of cib.xml. It can be large, because it may contain the states of all resources.
 */
const cibBytesMax = 16 * 1_024 * 1_024;
const liveCib = '/var/lib/pacemaker/cib/cib.xml';
const liveCorosync = '/etc/corosync/corosync.conf';

export async function readPacemaker(options: SourceOptions): Promise<Result<Imported, string>> {
  const {path} = options;
  const text = await readText(path, cibBytesMax);
  if (!text.ok) return err(`cannot read ${path}: ${text.error}`);
  const root = rootOf(text.value);
  if (!root.ok) return err(`${path}: ${root.error}`);
  const notes = new Notes();
  const cib = new Cib(root.value, path.replace(/^.*\//, ''), notes);
  const corosync = await readText(
    path === liveCib ? liveCorosync : join(dirname(path), 'corosync.conf'),
  );
  const members = corosync.ok ? membersOf(corosync.value) : [];
  const device = corosync.ok ? quorumDeviceIn(corosync.value) : undefined;
  if (device !== undefined)
    notes.missing(
      device,
      'the quorum device is not imported: set up a witness instead, with "ha witness"',
    );
  const named = below(cib.root, 'node').map((one) => attribute(one, 'uname'));
  const nodes = options.nodes ?? [...new Set([...named, ...members.map(({name}) => name)])];
  const valid = nodes.filter(isName);
  if (valid.length === 0) return err(`${path} does not list any nodes: add --nodes A,B`);
  const networks = await networksOf(members, valid);
  return ok(filesOf(planOf({path, cib, nodes: valid, networks, notes})));
}

/** Reads XML, or the output of pcs or crm. */
function rootOf(text: string): Result<Element, string> {
  if (/^\s*</.test(text)) return readCibXml(text);
  if (/^(?:Cluster Name|Resources|Corosync Nodes):/m.test(text)) return ok(readPcs(text));
  if (/^(?:primitive|node|property|group)\s/m.test(text)) return ok(readCrm(text));
  return err(
    'the file is neither a cib.xml nor the output of "pcs config" or "crm configure show"',
  );
}

interface Member {
  readonly name: string;
  /** The address or name of the node on each ring. */
  readonly rings: readonly string[];
}

/** Returns the statements in a block of corosync.conf. */
function blockIn(text: string, name: string): readonly Statement[] {
  const lines = text.split(/\r?\n/).map((line, at) => ({
    file: 'corosync.conf',
    line: at + 1,
    folder: '',
    text: line.replace(/^\s*#.*/, ''),
  }));
  const {statements} = blocksOf(lines);
  return statements.filter(({words}) => words[0] === name).flatMap((one) => one.body ?? []);
}

const quorumDeviceIn = (text: string): Statement | undefined =>
  blockIn(text, 'quorum').find(({words}) => words[0] === 'device');

/** Reads the nodes from a text such as `nodelist { node { ring0_addr: 10.0.0.1 name: node1 } }`. */
function membersOf(text: string): readonly Member[] {
  const nodes = blockIn(text, 'nodelist');
  return nodes.map(({body}) => {
    const valueOf = (key: string): string | undefined =>
      (body ?? []).map(valuePair).find(([name]) => name === key)?.[1];
    const rings = [0, 1, 2, 3, 4, 5, 6, 7].flatMap((ring) => valueOf(`ring${ring}_addr`) ?? []);
    return {name: valueOf('name') ?? rings[0] ?? '', rings};
  });
}

function valuePair({words}: Statement): readonly [string, string] {
  const [name = '', ...value] = words.join(' ').split(':');
  return [name.trim(), value.join(':').trim()];
}

async function networksOf(
  members: readonly Member[],
  nodes: readonly string[],
): Promise<readonly Network[]> {
  const own = members.filter(({name}) => nodes.includes(name));
  const names = own.flatMap(({rings}) => rings).filter((one) => isIP(one) === 0);
  const known = await addressesOf([...new Set(names)]);
  const count = Math.max(0, ...own.map(({rings}) => rings.length));
  return Array.from({length: count}, (_, ring) => {
    const addresses = own.flatMap(({name, rings}) => {
      const written = rings[ring] ?? '';
      const address = isIP(written) !== 0 ? written : known.get(written);
      return address === undefined ? [] : [[name, address] as const];
    });
    return new Map(addresses);
  });
}

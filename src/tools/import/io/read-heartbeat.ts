/** Reads the Linux-HA files ha.cf and haresources. The files are not changed. */

import {readdir} from 'node:fs/promises';
import {BlockList, isIPv4} from 'node:net';
import {networkInterfaces} from 'node:os';
import {basename, dirname, join} from 'node:path';
import {isName} from '../../../base/common/ids.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {planOf} from '../heartbeat/convert.ts';
import type {ResourceLine} from '../heartbeat/resources.ts';
import {Notes} from '../notes.ts';
import {filesOf} from '../plan.ts';
import type {Imported} from '../types.ts';
import {addressesOf, readText, type SourceOptions} from './source.ts';

export async function readHeartbeat(options: SourceOptions): Promise<Result<Imported, string>> {
  const {path, ownNode} = options;
  const folder = basename(path) === 'ha.cf' ? dirname(path) : path;
  const [main, resources] = await Promise.all(
    ['ha.cf', 'haresources'].map((name) => readText(join(folder, name))),
  );
  if (!main!.ok) return err(`cannot read ${join(folder, 'ha.cf')}: ${main!.error}`);
  const notes = new Notes();
  const settings = linesOf('ha.cf', main!.value);
  if (!resources!.ok) {
    notes.changed(
      `No service was imported, because haresources cannot be read: ${resources!.error}`,
    );
  }
  const written = settings
    .filter(({words}) => words[0] === 'node')
    .flatMap(({words}) => words.slice(1));
  const nodes = options.nodes ?? [...new Set(written)].filter(isName);
  if (nodes.length === 0) {
    return err(`${folder}/ha.cf has no line "node NAME"\nName the nodes: --nodes A,B`);
  }
  const addresses = [...(await addressesOf(nodes))].map(([node, one]) => [one, node] as const);
  const own = ownAddresses().map(({address}) => [address, ownNode] as const);
  const ucast = settings.filter(({words}) => words[0] === 'ucast');
  const nodeOfAddress = new Map([...addresses, ...own]);
  const others = nodes.filter((node) => node !== ownNode);
  // Find the node for each address in a `ucast` line (a unicast heartbeat). We know all addresses
  // of this node. So in a two-node cluster, we assume that an unknown address belongs to the other
  // node. We make this guess only if the node of at least one `ucast` address is already known.
  const isPair = others.length === 1 && ucast.some(({words}) => nodeOfAddress.has(words[2] ?? ''));
  for (const {words} of isPair ? ucast : []) {
    const address = words[2] ?? '';
    if (!nodeOfAddress.has(address)) nodeOfAddress.set(address, others[0]!);
  }
  const scripts: readonly string[] = await readdir(join(folder, 'resource.d')).catch(() => []);
  const link = settings.find(({words}) => /^[bmu]cast$/.test(words[0] ?? ''))?.words[1] ?? 'eth0';
  const host = {scripts, folder, interfaceOf: (address: string) => interfaceFor(address) ?? link};
  const lines = resources!.ok ? linesOf('haresources', resources!.value) : [];
  const source = {path: folder, settings, resources: lines, nodes, nodeOfAddress, host, notes};
  return ok(filesOf(planOf(source)));
}

/** Splits each line into words. If a line ends with a backslash, the next line continues it. */
function linesOf(file: string, text: string): readonly ResourceLine[] {
  const found: ResourceLine[] = [];
  let open: ResourceLine | null = null;
  for (const [at, line] of text.split(/\r\n|\n|\r/).entries()) {
    const plain = line.replace(/(?:^|\s)#.*$/, '');
    const words = plain
      .replace(/\\\s*$/, '')
      .split(/\s+/)
      .filter((word) => word !== '');
    const whole: ResourceLine = {
      file,
      line: open?.line ?? at + 1,
      words: [...(open?.words ?? []), ...words],
    };
    open = /\\\s*$/.test(plain) ? whole : null;
    if (open === null && whole.words.length > 0) found.push(whole);
  }
  return open === null ? found : [...found, open];
}

function ownAddresses(): readonly {address: string; cidr: string | null; name: string}[] {
  return Object.entries(networkInterfaces()).flatMap(([name, list]) =>
    (list ?? []).map(({address, cidr}) => ({address, cidr, name})),
  );
}

/** Returns the interface of this node whose network contains the address. */
function interfaceFor(address: string): string | null {
  if (!isIPv4(address)) return null;
  const found = ownAddresses().find(({address: own, cidr}) => {
    if (!isIPv4(own) || cidr === null) return false;
    const network = new BlockList();
    network.addSubnet(own, Number(cidr.split('/')[1]));
    return network.check(address);
  });
  return found?.name ?? null;
}

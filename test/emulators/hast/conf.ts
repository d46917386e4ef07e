/** As much of hast.conf as the emulated hastd and hastctl need; not read by our own code. */

import {readFileSync, realpathSync} from 'node:fs';

export interface EmulatedResource {
  readonly name: string;
  readonly device: string;
  readonly local: string;
  readonly remote: string;
  readonly replication: string;
  readonly exec: string;
}

export interface EmulatedConf {
  readonly control: string;
  readonly listen: string;
  readonly resources: readonly EmulatedResource[];
}

type Block = {[key: string]: string | Block};

/** EX_OSFILE of sysexits(3). */
const noFileCode = 72;

function blockOf(words: string[]): Block {
  const block: Block = {};
  for (let word = words.shift(); word !== undefined && word !== '}'; word = words.shift()) {
    if (word !== 'on' && word !== 'resource') block[word] = words.shift() ?? '';
    else {
      const key = `${word} ${words.shift() ?? ''}`;
      words.shift(); // The brace.
      block[key] = blockOf(words);
    }
  }
  return block;
}

function textIn(blocks: readonly Block[], key: string, fallback: string): string {
  const found = blocks.map((block) => block[key]).find((value) => typeof value === 'string');
  return typeof found === 'string' ? found : fallback;
}

/** sbin/hastd/parse.y, with the defaults of sbin/hastd/hast.h. */
export function readConf(path: string, node: string): EmulatedConf {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch {
    console.error(`Unable to open configuration file ${path}: No such file or directory.`);
    process.exit(noFileCode);
  }
  const bare = text.replaceAll(/#[^\n]*/g, ' ').replaceAll(/([{}])/g, ' $1 ');
  const file = blockOf(bare.split(/\s+/).filter((word) => word !== ''));
  const own = file[`on ${node}`];
  const here = typeof own === 'object' ? [own, file] : [file];
  const resources = Object.entries(file).flatMap(([key, section]) => {
    if (!key.startsWith('resource ') || typeof section !== 'object') return [];
    const end = section[`on ${node}`];
    const blocks = [...(typeof end === 'object' ? [end] : []), section, file];
    const name = key.slice('resource '.length);
    return [
      {
        name,
        device: textIn(blocks, 'name', name),
        local: textIn(blocks, 'local', ''),
        remote: textIn(blocks, 'remote', 'none'),
        replication: textIn(blocks, 'replication', 'memsync'),
        exec: textIn(blocks, 'exec', ''),
      },
    ];
  });
  return {
    control: textIn(here, 'control', '/var/run/hastctl').replace(/^(?:uds|unix):\/\//, ''),
    listen: textIn(here, 'listen', '0.0.0.0:8457').replace(/^tcp4?:\/\//, ''),
    resources,
  };
}

/** `host:port` of an address of hast.conf. */
export function endOf(address: string): {host: string; port: number} {
  const [host = '', port = '8457'] = address.replace(/^tcp4?:\/\//, '').split(':');
  return {host, port: Number(port)};
}

/** sbin/hastd/metadata.c stores this in front of the data. Here it is a file beside the disk. */
export interface Metadata {
  resuid: string;
  localcnt: number;
  remotecnt: number;
  extentsize: number;
  keepdirty: number;
  /** Extents that the other node may not have. */
  dirty: number[];
  prevrole: string;
}

export function metadataPath(local: string): string {
  return `${realpathSync(local)}.hast`;
}

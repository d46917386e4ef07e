/**
 * hastctl(8): `create` and `dump` work on the provider, the rest asks the emulated hastd. Texts,
 * exit codes and gaps are those of FreeBSD 9.1 and later; with `old` among the faults, of 9.0.
 * The functions that the comments name are those of sbin/hastctl/hastctl.c.
 */

import {existsSync, readFileSync, statSync, writeFileSync} from 'node:fs';
import {connect} from 'node:net';
import {metadataPath, readConf, type Metadata} from './conf.ts';

const [node = '', defaultConf = '', verb = '', ...words] = process.argv.slice(2);

/** usage() */
function usage(): never {
  console.error('usage: hastctl create [-d] [-c config] [-e extentsize] [-k keepdirty]');
  process.exit(64);
}

let confPath = defaultConf;
const names: string[] = [];
for (let word = words.shift(); word !== undefined; word = words.shift()) {
  if (word === '-c') confPath = words.shift() ?? usage();
  else if (word !== '-d') names.push(word);
}
const conf = readConf(confPath, node);

/** control_create() and create_one() */
function create(): void {
  for (const name of names) {
    const resource = conf.resources.find((one) => one.name === name);
    if (resource === undefined) {
      console.error(`[${name}] Unknown resource.`);
      process.exit(65);
    }
    if (!existsSync(resource.local)) {
      console.error(`[${name}] Unable to open ${resource.local}: No such file or directory.`);
      process.exit(66);
    }
    const metadata: Metadata = {
      resuid: '0',
      localcnt: 0,
      remotecnt: 0,
      extentsize: 65_536,
      keepdirty: 64,
      dirty: [],
      prevrole: 'init',
    };
    writeFileSync(metadataPath(resource.local), JSON.stringify(metadata));
  }
}

/** dump_one() */
function dump(): void {
  for (const name of names) {
    const resource = conf.resources.find((one) => one.name === name);
    if (resource === undefined) process.exit(65);
    const read = readFileSync(metadataPath(resource.local), 'utf8');
    const data = JSON.parse(read) as Metadata;
    const rows = [
      `resource: ${name}`,
      `    datasize: ${statSync(resource.local).size} (?)`,
      `    extentsize: ${data.extentsize} (?)`,
      `    keepdirty: ${data.keepdirty}`,
      '    localoff: 4096',
      `    resuid: ${data.resuid}`,
      `    localcnt: ${data.localcnt}`,
      `    remotecnt: ${data.remotecnt}`,
      `    prevrole: ${data.prevrole}`,
    ];
    console.log(rows.join('\n'));
  }
}

/** main(): EX_OSERR if the control socket does not take the connection. */
function askDaemon(request: Readonly<Record<string, unknown>>): void {
  const socket = connect(conf.control);
  let text = '';
  socket.on('error', (error: NodeJS.ErrnoException) => {
    const why = error.code === 'ENOENT' ? 'No such file or directory' : 'Connection refused';
    console.error(`Unable to connect to hastd via ${conf.control}: ${why}.`);
    process.exit(71);
  });
  socket.on('data', (part) => (text += part.toString()));
  socket.on('end', () => {
    const answer = JSON.parse(text) as {out: string; err: string; code: number};
    process.stdout.write(answer.out);
    process.stderr.write(answer.err);
    process.exitCode = answer.code;
  });
  socket.end(`${JSON.stringify(request)}\n`);
}

if (verb === 'create') create();
else if (verb === 'dump') dump();
else if (verb === 'role') {
  const [role = '', ...rest] = names;
  if (!['init', 'primary', 'secondary'].includes(role) || rest.length === 0) usage();
  askDaemon({verb, role, names: rest});
} else if (verb === 'list' || verb === 'status') askDaemon({verb, names});
else usage();

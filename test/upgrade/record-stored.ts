/**
 * What a version leaves behind, for the tests that later ones open it: a pair of its daemons with a
 * witness lives through a start, a switch, a failure, a takeover, a copy, a change of its files
 * that leaves a service under its older definition, a stop, a freeze, a drain and an announced
 * maintenance. Then the one that is left is killed. The files of all three machines, the disk,
 * frames of both nodes, and what the commands handed out are kept as they are.
 */

import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import {join} from 'node:path';
import {gzipSync} from 'node:zlib';
import {viewOf} from '../../src/cli/ask-daemon/ask.ts';
import {call} from '../../src/operator/control/io/client.ts';
import {controlSocketPath} from '../../src/operator/control/paths.ts';
import {protocolVersion} from '../../src/operator/control/types.ts';
import {runCommand} from '../cluster/harness/command.ts';
import {projectRoot} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {pairTest, serviceName, type Pair} from '../cluster/kit/pair.ts';
import {Witness, witnessAddress} from '../cluster/kit/witness.ts';
import {makeSshFiles, startSsh} from '../cluster/kit/zfs-pair.ts';
import {builtVersion} from './version.ts';

const listener = join(projectRoot, 'test/upgrade/listen.ts');
/** Of both nodes on both links: each says the whole. */
const framesKept = 8;

const script = (name: string, start = `touch /run/${name}`): string =>
  ['start', 'stop', 'check']
    .map((verb) => {
      const does = {start, stop: `rm -f /run/${name}`, check: `test -e /run/${name}`}[verb];
      return `${verb} = /bin/sh -c '${does}'`;
    })
    .join('\n');
const service = (lines: string): string => `[DEFAULT]\nnodes = node1 node2\n${lines}\n`;

const extra = {
  'cache.conf': service(
    `orchestrate = ha\ntopology = flex\nflex_target = 2\n[app#1]\n${script('cache')}`,
  ),
  'mail.conf': service(`[app#1]\n${script('mail')}`),
  // Its record of the newest copy is in the saved state, the frames and the slots.
  'ledger.conf': service(
    `class = exclusive\n[app#1]\ncopy = yes\nready = /bin/true\n${script('ledger')}`.replace(
      'test -e /run/ledger',
      '$& && echo copy: others=whole',
    ),
  ),
  'db.conf': service(`restarts = 0\nfailure_memory = 0\n[app#1]\n${script('db', 'exit 7')}`),
  'job.conf': service(
    '[app#1]\ntype = simple\nstart = /bin/sleep 1000000\n' +
      '[task#1]\ncommand = /bin/true\nschedule = @1\n[task#2]\ncommand = /bin/sleep 1000000',
  ),
  'files.conf': service(
    'class = exclusive\n[fs#1]\ntype = flag\n' +
      '[sync#1]\ntype = rsync\nsrc = /run/files/\ndst = /run/files-copy\ntarget = nodes\n' +
      'schedule = @1',
  ),
};
const sections = ['[web]\ntls = yes\norders = yes', '[alert#1]\ncommand = /bin/true\nafter = 0'];
/** The script of the harness lies in a folder of this run, which the files must not name. */
const webScript = '/run/web.sh';

/** Texts by the names of their files. */
type Handed = Readonly<Record<string, string>>;

const orderBy =
  (pair: Pair, ha: string) =>
  (name: string, ...words: string[]): Promise<string> =>
    pair.node(name).must([ha, ...words], {deadlineMs: 60_000});

/** What a station hears that hangs on the same links as the nodes. */
async function framesHeard({cluster}: Pair): Promise<readonly string[]> {
  const station = 9;
  await cluster.network.plug('ear', station);
  const inside = ['ip', 'netns', 'exec', cluster.network.namespaceOf('ear')];
  const argv = [...inside, process.execPath, listener, String(station), '2', String(framesKept)];
  const {code, stdout, stderr} = await runCommand(argv, {deadlineMs: 30_000});
  if (code !== 0) throw new Error(`listening: exit ${String(code)}: ${stderr}`);
  return stdout.trim().split('\n');
}

/** It left its services running, and node1 waits for it. */
async function isKeeping(pair: Pair, name: string): Promise<boolean> {
  const answer = await call({
    socketPath: controlSocketPath(pair.node('node1').path('/run/ha')),
    request: {v: protocolVersion, id: 1, actor: 'reader', op: 'view', node: null},
    silenceMs: 5_000,
  });
  const view = answer.ok ? viewOf(answer.value) : null;
  return view?.nodes.find((node) => node.name === name)?.keeping === true;
}

/** What a node needs after each boot. */
async function prepare(pair: Pair, name: string): Promise<void> {
  const node = pair.node(name);
  await node.must(['ln', '-sf', pair.service.script, webScript]);
  await node.must(['sh', '-ec', 'mkdir /run/files /run/files-copy; echo one >/run/files/one']);
  await startSsh(pair, node);
}

/** Before the first start: the witness, a token, and the authority of the HTTP port. */
async function setUp(pair: Pair, witness: Witness, ha: string): Promise<Handed> {
  const files = pair.files();
  const web = files['web.conf']!.replace(pair.service.script, webScript);
  await makeSshFiles(pair);
  for (const node of pair.cluster.nodes) {
    node.configure({...files, 'web.conf': web});
    await prepare(pair, node.name);
  }
  await witness.setUp('create', witnessAddress);
  await witness.must('witness', 'add', 'gone');
  await witness.must('witness', 'remove', 'gone', '--yes');
  const ask = (...words: string[]): Promise<string> => pair.node('node1').must([ha, ...words]);
  return {
    'witness-code.txt': `${await witness.admit(pair.cluster.nodes)}\n`,
    'token.txt': await ask('web', 'token', 'add', 'deploy', '--role', 'operate'),
    'authority.pem': await ask('web', 'certificate'),
  };
}

/**
 * `ha apply` edits a service and adds one, which is stopped. The HTTP port gets an authority, a
 * token that expires, and a token that is revoked.
 */
async function change(pair: Pair, ha: string): Promise<Handed> {
  const order = orderBy(pair, ha).bind(null, 'node1');
  pair.node('node1').configure({
    'news.conf': service(`[app#1]\n${script('news')}`),
    'mail.conf': service(`[app#1]\n${script('mail', 'touch /run/mail /run/queue')}`),
  });
  await order('apply');
  await pair.untilSeen('node2', 'node1', 'STARTED', 'news');
  await order('stop', 'news');
  await order('web', 'certificate', 'new', '--yes');
  const expiring = await order('web', 'token', 'add', 'ci', '--role', 'look', '--for', '90d');
  await order('web', 'token', 'add', 'former', '--role', 'admin');
  await order('web', 'token', 'remove', 'former');
  return {'own-authority.pem': await order('web', 'certificate'), 'expiring-token.txt': expiring};
}

async function live(pair: Pair, witness: Witness, ha: string): Promise<void> {
  const run = (name: string): Promise<void> => pair.startAs(name, [ha, 'daemon']);
  const order = orderBy(pair, ha);
  await Promise.all(['node1', 'node2'].map(run));
  await pair.untilRuns('node1', 'node2');
  await witness.untilLeases('node1', 'node2');
  await waitFor('db has failed on both nodes', async () => {
    const {services} = await pair.status('node1');
    const states = Object.values(services['db']!.instances).map(({state}) => state);
    return states.every((state) => state === 'START_FAILED');
  });
  await order('node1', 'switch', serviceName, '--to', 'node2');
  await pair.untilRuns('node2', 'node1');
  await pair.powerOff('node2');
  await pair.untilState('node1', 'STARTED');
  await pair.node('node2').powerOn();
  await prepare(pair, 'node2');
  await run('node2');
  await waitFor('node1 hears node2 again', async () => {
    return (await pair.status('node1')).nodes['node2']?.state === 'alive';
  });
  await waitFor('node2 gets its copies', () => order('node1', 'sync', 'nodes', 'files'));
  for (const file of ['alerts.json', 'copies.json']) {
    const path = join(pair.node('node1').directory, 'state', file);
    await waitFor(`node1 has written ${file}`, () => existsSync(path));
  }
}

/** The last orders, and a task that runs. Returns frames that both nodes have sent meanwhile. */
async function leave(pair: Pair, ha: string): Promise<readonly string[]> {
  const order = orderBy(pair, ha);
  await order('node1', 'freeze', 'mail', '--why', 'new disk');
  await order('node1', 'drain', 'node2', '--why', 'kernel update');
  const frames = await framesHeard(pair);
  await order('node2', 'daemon', 'stop', '--keep=1d', '--yes');
  await waitFor('node1 knows of the maintenance', () => isKeeping(pair, 'node2'));
  // It goes on when the daemon is killed, and the next one must know of it.
  await pair.node('node1').exec([ha, 'run', 'job', 'task#2', '--no-wait']);
  await waitFor('the task runs', async () => {
    const {stdout} = await pair.node('node1').exec(['pgrep', '-fc', '^/bin/sleep 1000000$']);
    return Number(stdout) === 2;
  });
  return frames;
}

/** Neither a socket nor a pipe is a file that can be kept. */
const isFile = (path: string): boolean => {
  const entry = lstatSync(path);
  return entry.isFile() || entry.isDirectory();
};

/** Files as they are after a kill of the daemon of node1, whose services go on. */
async function keep(pair: Pair, frames: readonly string[], folder: string): Promise<void> {
  const killed = pair.daemon('node1');
  killed.signal('SIGKILL');
  await killed.ended;
  for (const node of pair.cluster.nodes) {
    const [recursive, own] = [true, join(folder, node.name)];
    cpSync(join(node.directory, 'state'), join(own, 'state'), {recursive});
    cpSync(node.path('/run/ha'), join(own, 'run'), {recursive, filter: isFile});
    if (node.number === 1) {
      cpSync(join(node.directory, 'conf'), join(folder, 'conf'), {recursive});
      writeFileSync(join(own, 'boot_id'), readFileSync(join(node.directory, 'boot_id')));
    }
  }
  const image = readFileSync(join(pair.node('node1').directory, '../disk.img'));
  const used = image.subarray(0, image.findLastIndex((byte) => byte !== 0) + 1);
  writeFileSync(join(folder, 'disk.gz'), gzipSync(used, {level: 9}));
  writeFileSync(join(folder, 'frames.txt'), `${frames.join('\n')}\n`);
  writeFileSync(join(folder, 'at.txt'), `${new Date().toISOString()}\n`);
}

export function recordStored(commit: string, release: string): void {
  const title = `what ${commit} stores is kept as that of ${release}`;
  pairTest(title, {extra, sections}, async (pair) => {
    const ha = join(await builtVersion(commit), 'bin/ha');
    const witness = await Witness.plug(pair.cluster, ha);
    const first = await setUp(pair, witness, ha);
    await live(pair, witness, ha);
    const handed = {...first, ...(await change(pair, ha))};
    const frames = await leave(pair, ha);
    const folder = join(projectRoot, 'test/promises/stored', release);
    rmSync(folder, {recursive: true, force: true});
    await keep(pair, frames, folder);
    // All other files of a witness are made from this one.
    cpSync(join(witness.folder, 'witness/witness.json'), join(folder, 'witness.json'));
    mkdirSync(join(folder, 'handed'));
    for (const [name, text] of Object.entries(handed)) {
      writeFileSync(join(folder, 'handed', name), text);
    }
  });
}

// `npm run play -- NAME`: runs the test of one set-up, and shows it as its operator would see it
// (test/cluster/harness/session.ts).

import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {build} from './build.mjs';
import {install} from './install.mjs';
import {withoutNetwork} from './isolation.mjs';
import {hindrance, installPackages, missing} from './packages.mjs';
import {interrupted, run, say} from './process.mjs';
import {setUps} from './set-ups.mjs';

const print = (...lines) => process.stdout.write(`${lines.join('\n')}\n`);
const sweepMs = 60_000;

function list() {
  const rows = setUps.map(({name, title}) => `  npm run play -- ${name.padEnd(11)}${title}`);
  print('Each command demonstrates one set-up on this machine. It needs root on Debian:', ...rows);
  return 0;
}

/** Installs the set-up's packages. Returns the reason why it cannot run, or ''. */
function equip({name, packages}) {
  if (process.platform !== 'linux') return 'this needs Linux, because its nodes are namespaces';
  if (process.getuid() !== 0)
    return `only root can create nodes. Run: sudo npm run play -- ${name}`;
  const wanted = Object.fromEntries(packages.map((one) => [one, '']));
  if (hindrance() !== '') return `this set-up needs these Debian packages: ${packages.join(' ')}`;
  installPackages(wanted, {isQuiet: true});
  const lacked = missing(wanted);
  return lacked.length === 0 ? '' : `packages are missing. Run: apt install ${lacked.join(' ')}`;
}

/** A helper of each cluster removes it, also after Ctrl-C. */
async function untilSwept(directories) {
  const endMs = performance.now() + sweepMs;
  while (directories.some(existsSync) && performance.now() < endMs) await delay(50);
  for (const one of directories.filter(existsSync)) say(`${one} remains until the next run`);
}

async function session({title, page, real, emulated, files, only = ''}, notes) {
  print(
    `${title} (${page})`,
    emulated === undefined
      ? 'The nodes are virtual machines. They are slow, because they run without KVM.'
      : 'The nodes are namespaces on this machine, and have their own networks.',
    `Real: the daemons, ${real}.`,
    `Emulated: ${emulated ?? 'the hardware'}.`,
    '',
    'A test acts as the operator. Its commands follow a prompt such as "node1#". Its comments',
    'begin with ==== (a new act), **** (an event), ---- (an intended failure) or .... (a wait).',
  );
  writeFileSync(notes, '');
  const config = ['--config', 'test/documents/play.config.ts', '--testNamePattern', only];
  const env = {HA_TEST_SESSION: notes, HA_TEST_SESSION_BEGAN: String(Date.now())};
  const code = await run([...withoutNetwork(), 'vitest', 'run', ...config, ...files], env);
  const lines = [...new Set(readFileSync(notes, 'utf8').split('\n'))];
  const noted = (kind) =>
    lines.flatMap((line) => (line.startsWith(kind) ? line.slice(kind.length) : []));
  await untilSwept(noted('run '));
  if (interrupted() !== 0) return interrupted();
  const checks = noted('checked ').map((text) => `- ${text}`);
  if (checks.length === 0) return code || 1;
  const result =
    code === 0 ? 'The test passed. It verified' : 'The test FAILED. Before that, it verified';
  print('', `${result} the following:`, ...checks);
  return code;
}

export async function play(args) {
  if (args.length === 0) return list();
  const setUp = setUps.find(({name}) => name === args.join(' ').toLowerCase());
  if (setUp === undefined) {
    const names = setUps.map(({name}) => name).join(', ');
    say(`expected one of ${names}, found ${JSON.stringify(args.join(' '))}`);
    return 2;
  }
  // Ctrl-C ends the children. This process stays, to put back what it has changed.
  process.on('SIGINT', () => undefined);
  const why = equip(setUp);
  if (why !== '') {
    say(why);
    return 1;
  }
  const unready = (await install()) || (await build()) || interrupted();
  if (unready !== 0) return unready;
  // The product refuses files that a group can write.
  process.umask(0o022);
  const directory = mkdtempSync(join(tmpdir(), 'ha-play-'));
  try {
    return await session(setUp, join(directory, 'notes'));
  } finally {
    rmSync(directory, {recursive: true, force: true});
  }
}

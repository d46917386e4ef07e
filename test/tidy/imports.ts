/**
 * Who may import whom: the table of docs/development.md as data. What is absent is forbidden.
 * Imports are found by their form, which prettier keeps uniform; no parser is needed.
 */

import {posix} from 'node:path';
import {isTypeScript, lineAt, type Check, type TextFile} from './files.ts';

interface Import {
  readonly specifier: string;
  readonly line: number;
  /** Erased by the compiler. */
  readonly typeOnly: boolean;
  /** `import()`: loaded when needed. */
  readonly lazy: boolean;
}

const staticImport =
  /^(?:import|export)\b(?! (?:const|function|class|interface|async|let)\b)[^;]*?from '([^']+)'/gm;
const bareImport = /^import '([^']+)'/gm;
const lazyImport = /\bimport\(\s*'([^']+)'/g;

/** All imports of a file. `import {type A}` counts as an import of code: write `import type`. */
export function importsOf(text: string): readonly Import[] {
  const found = [staticImport, bareImport, lazyImport].flatMap((pattern) =>
    [...text.matchAll(pattern)].map((match) => ({
      specifier: match[1] ?? '',
      line: lineAt(text, match.index),
      typeOnly: /^(?:import|export) type\b/.test(match[0]),
      lazy: pattern === lazyImport,
    })),
  );
  return found.sort((left, right) => left.line - right.line);
}

/** The list of types only says where each driver is. It is `drivers/load.ts` that loads them. */
export function usedImportsOf({path, text}: Pick<TextFile, 'path' | 'text'>): readonly Import[] {
  return importsOf(text).filter(({lazy}) => !lazy || path !== 'src/drivers/types.ts');
}

/** `src/base/host/run.ts` -> `host`, `run.ts`. A group only sorts modules, and has no rules. */
const partsOf = (path: string): readonly string[] =>
  path.replace(/^src\/(?:base\/|operator\/)?/, '').split('/');

/** The folder of a type also has its declaration and its rules. They are pure. */
const inDrivers: readonly (readonly [RegExp, string])[] = [
  [/^src\/drivers\/.*\/config\/io\//, 'config/io'],
  [/^src\/drivers\/(?:types\.ts$|.*\/type\.ts$|.*\/config\/)/, 'config'],
  [/^src\/drivers\/array\/rules\//, 'arrays'],
  [/^src\/drivers\/array\/io\//, 'arrays/io'],
  [/^src\/drivers\/copy\/zfs\/rules\//, 'zfs'],
];

/** `src/heartbeat/io/socket.ts` -> `heartbeat/io`. */
export function roomOf(path: string): string {
  const own = inDrivers.find(([pattern]) => pattern.test(path));
  if (own !== undefined) return own[1];
  const [room = '', below = ''] = partsOf(path);
  if (below === 'io') return `${room}/io`;
  return room === 'web' && below === 'page' ? 'web/page' : room;
}

const pureCore = ['config', 'heartbeat', 'fsm', 'arbitration', 'failover', 'journal', 'guard'];

/** Rooms without clock, chance, environment or operating system. */
export const pureRooms: readonly string[] = [
  'common',
  ...pureCore,
  'arrays',
  'zfs',
  'forecast',
  'ownership',
  'engine',
  'status',
  'control',
  'sim',
  'web',
  'alerts',
];

/** Room -> rooms it may import. `X:types` allows `import type` alone. */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  'common': [],
  'config': ['common'],
  'heartbeat': ['common', 'config:types'],
  'fsm': ['common', 'config:types'],
  'arbitration': ['common', 'config:types'],
  'failover': ['common', 'config:types'],
  'journal': ['common', 'config:types'],
  'guard': ['common', 'config', 'arbitration', 'failover', 'heartbeat'],
  'arrays': ['common', 'config:types'],
  'zfs': ['common'],
  // What would happen: the formulas of config and the judge, over a configuration alone.
  'forecast': ['common', 'config', 'arbitration', 'ownership'],
  // It also reads the engine's state, and nothing else of the engine: see readsState.
  'ownership': ['common', 'config', 'arbitration', 'fsm', 'heartbeat:types', 'failover:types'],
  'engine': ['common', ...pureCore, 'ownership'],
  'status': ['common', 'engine:types', 'control:types'],
  'control': ['common', 'engine:types'],
  'sim': ['common', ...pureCore, 'ownership', 'engine', 'status', 'alerts', 'control:types'],
  'drivers': ['common', 'failover:types', 'config:types', 'host', 'arrays', 'arrays/io', 'zfs'],
  'host': ['common'],
  'os': ['common'],
  'web': [
    'common',
    'control',
    'control/io',
    'status',
    'config:types',
    'journal',
    'engine:types',
    'heartbeat/io',
  ],
  'alerts': ['common', 'control', 'control/io', 'status', 'config:types', 'engine:types'],
  // The files of other cluster managers become ours. `io` reads and writes them.
  'import': ['common', 'config', 'config/io'],
  // Another machine joins the cluster.
  'join': ['common'],
  // A third machine with an etcd for clusters without a shared disk.
  'witness': ['common', 'arbitration', 'arbitration/io'],
  // It runs in browsers.
  'web/page': ['common', 'status'],
  // `ha report --platform` calls the reading side of the drivers without a daemon.
  'selftest': [
    'common',
    'config:types',
    'failover:types',
    'drivers',
    'host',
    'arrays',
    'arrays/io',
    'zfs',
  ],
  'cli': [
    'common',
    'selftest',
    'import',
    'import/io',
    'join',
    'join/io',
    'witness',
    'witness/io',
    // A node asks its arbiter without a daemon: ha witness check.
    'arbitration/io',
    'control',
    'control/io',
    'status',
    'config',
    'config/io',
    'journal',
    'journal/io',
    // What the guard did is read without a daemon: ha status.
    'guard/io',
    // An array is reached without a daemon: ha array check.
    'arrays',
    'arrays/io',
    // What a key of another node may do here is checked without a daemon: ha dr serve.
    'zfs',
    // Orders and the view are the engine's types; the protocol of the control room carries them.
    'engine:types',
    // The demonstration starts two daemons, and nothing else may start a process.
    'host',
    'forecast',
    // Only by what is loaded when asked for: see checkHotPath.
    'sim',
    'web',
    'web/io',
    'alerts',
    'alerts/io',
  ],
};

/**
 * Folders of the large rooms, lowest first: a file imports its own folder and those before it. What
 * lies beside the folders is above all of them.
 */
const folders: Readonly<Record<string, readonly string[]>> = {
  engine: [
    'state',
    'proof',
    'change',
    'placement',
    'service',
    'resources',
    'readiness',
    'orders',
    'clones',
    'commands',
    'status',
    'turn',
  ],
  daemon: [
    'log',
    'process',
    'tasks',
    'saved-state',
    'sync',
    'files',
    'reload',
    'apply',
    'start',
    'guard',
    'wake',
    'node',
    'loop',
    'requests',
    'patch',
  ],
  cli: [
    'terminal',
    'command-line',
    'ask-daemon',
    'apply',
    'config',
    'first-steps',
    'output',
    'hook',
    'disaster-recovery',
    'drill',
    'witness',
    'demo',
    'verbs',
    'command-table',
    'openha',
    'other-names',
  ],
};

/** How high a file stands in its room; -1: its folder is not in the table. */
function heightOf(path: string): number {
  const [, room = '', folder = '', below] = path.split('/');
  const order = folders[room] ?? [];
  return below === undefined ? order.length : order.indexOf(folder);
}

function isAgainstOrder(from: string, to: string): boolean {
  const [, room = ''] = from.split('/');
  if (folders[room] === undefined || !to.startsWith(`src/${room}/`)) return false;
  return heightOf(from) < heightOf(to) || heightOf(to) < 0;
}

/** Nobody composes these: they are at the top. */
const tops = ['cli', 'web', 'sim', 'alerts'];

function allowance(from: string, to: string): readonly string[] {
  if (from === to) return ['all'];
  const grants = grantsOf(from);
  if (to === 'os' && (from === 'host' || grants.includes('host'))) return ['all'];
  return grants
    .filter((grant) => grant === to || grant.startsWith(`${to}:`))
    .map((grant) => grant.split(':')[1] ?? 'all');
}

function grantsOf(room: string): readonly string[] {
  if (room.endsWith('/io')) {
    const own = room.slice(0, -'/io'.length);
    return [own, 'host', ...(mayImport[own] ?? [])];
  }
  return mayImport[room] ?? [];
}

function roomAllowed(from: string, to: string, one: Import): boolean {
  if (from === 'daemon') return !tops.includes(to);
  const allowed = allowance(from, to);
  return allowed.includes('all') || (one.typeOnly && allowed.includes('types'));
}

/** Ownership knows no placement, retry, alarm or driver: of the engine it sees only the state. */
const readsState = (from: string, target: string): boolean =>
  from === 'ownership' && target.startsWith('src/state/');

/** `ha invite` gives a new node the files that `ha apply` carries, also where no daemon runs. */
const listsCarried = (file: string, target: string): boolean =>
  file === 'src/cli/first-steps/admit.ts' &&
  /^src\/daemon\/files\/(?:carried|marks|tree)\.ts$/.test(target);

/** Plans and drivers ask the declaration of a type what it is like. */
const asksType = (from: string, target: string): boolean =>
  ['failover', 'drivers', 'selftest'].includes(from) &&
  target.startsWith('src/drivers/') &&
  roomOf(target) === 'config';

const isIo = (room: string): boolean => room.endsWith('/io');

/** Package -> rooms that may use it. A package that is absent may be used by nobody. */
const packageRooms: Readonly<Record<string, (room: string) => boolean>> = {
  'xstate': (room) => room === 'fsm' || room === 'engine',
  'pino': (room) => room === 'daemon' || isIo(room),
  'koffi': (room) => room === 'host' || room === 'os',
  'zod': (room) => room === 'web' || room === 'witness',
  'preact': (room) => room === 'web/page',
  'nodemailer': (room) => room === 'alerts/io',
  '@peculiar/asn1-schema': (room) => room === 'host',
  '@peculiar/asn1-x509': (room) => room === 'host',
  'ssh2': (room) => room === 'host',
  'raw-socket': (room) => room === 'host',
  'node:dgram': (room) => room === 'heartbeat/io',
  'node:child_process': (room) => room === 'host' || room === 'os',
};

function packageAllowed(room: string, name: string): boolean {
  const rule = packageRooms[name];
  if (rule !== undefined) return rule(room);
  return name.startsWith('node:') && !pureRooms.includes(room);
}

function packageName(specifier: string): string {
  if (specifier.startsWith('node:')) return specifier.replace(/\/.*$/, '');
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');
}

function complaint(file: TextFile, one: Import): string | null {
  const from = roomOf(file.path);
  if (one.specifier.startsWith('.')) {
    const target = posix.join(posix.dirname(file.path), one.specifier);
    if (!/\.tsx?$/.test(target)) return `${one.specifier} lacks its .ts`;
    if (readsState(from, target) || listsCarried(file.path, target)) return null;
    if (asksType(from, target)) return null;
    if (file.path === 'src/drivers/load.ts' && target === 'src/drivers/types.ts') return null;
    const to = roomOf(target);
    if (!roomAllowed(from, to, one)) return `${from} may not import ${to} (${one.specifier})`;
    if (!isAgainstOrder(file.path, target)) return null;
    return `${one.specifier} lies in a folder above this one (test/tidy/imports.ts)`;
  }
  const name = packageName(one.specifier);
  return packageAllowed(from, name) ? null : `${from} may not import ${name}`;
}

/** Imports in src/ that the table does not allow. */
export const checkImports: Check = (files) =>
  files
    .filter((file) => isTypeScript(file) && file.path.startsWith('src/'))
    .flatMap((file) =>
      usedImportsOf(file).flatMap((one) => {
        const text = complaint(file, one);
        return text === null ? [] : [`${file.path}:${one.line}: ${text}`];
      }),
    );

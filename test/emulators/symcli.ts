/**
 * `symdev`, `symdg`, `symld` and `symclone` of EMC Solutions Enabler over a Symmetrix that is one
 * file. Called as `symcli.ts STATE PROGRAM ARGUMENTS...`. A copy ends at the next look of the host
 * that has ordered it: what this host sees does not depend on when others look.
 *
 * No source or recorded output of these programs was found. Each part follows what OpenSVC sends
 * and reads: "2.1" is `opensvc/drivers/resource/sync/symclone/__init__.py`, "1.5" is
 * `lib/resSyncSymclone.py` of that release, and "the guide" is its page on Symmetrix clones.
 * Without any source: the texts and exit codes of errors, the capitals in the names of states, and
 * the states `Created`, `ActivateInProg` and `RestInProg`.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {hostname} from 'node:os';
import {lockState, readState, writeState} from './state-file.ts';

interface Session {
  readonly source: string;
  readonly target: string;
  state: string;
  changed: string;
  /** The host that has ordered the last change. */
  by?: string;
  /** As `pd_name` has it. */
  readonly device?: string;
  /** Files with the data of source and clone, where there are some. */
  readonly images?: readonly [string, string];
}

export interface Box {
  readonly symid: string;
  readonly sessions: Session[];
  readonly log: string[];
  /** Of a device group: its name, and what it calls each device. */
  group?: {readonly name: string; readonly names: Record<string, string>};
  /** No copy comes to its end. */
  readonly slow?: boolean;
  /** Said in the place of an answer. */
  readonly fault?: string;
}

const [stateFile = '', program = '', ...words] = process.argv.slice(2);
lockState(stateFile);
const box = readState(stateFile) as Box;

function fail(text: string): never {
  console.error(`\n${text}`);
  process.exit(1);
}

const after = (word: string): string => words[words.indexOf(word) + 1] ?? '';

/**
 * The elements and the form of the time are those that `active_pairs` and `last_action_dev` of 2.1
 * read. `linux.py` beside it reads `pd_name`. There, too, a device without a session lacks the
 * part.
 */
function list(): void {
  const devices = after('-devs').split(',');
  const parts = devices.map((device) => {
    const session = box.sessions.find(({target}) => target === device);
    if (session === undefined) fail(`The device ${device} could not be found`);
    const {source, target, state, changed} = session;
    const clone =
      `<CLONE_Device><SRC><dev_name>${source}</dev_name></SRC><TGT><dev_name>${target}</dev_name>` +
      `</TGT><state>${state}</state><last_action>${changed}</last_action></CLONE_Device>`;
    const info = `<dev_name>${target}</dev_name><pd_name>${session.device ?? '/dev/sdq'}</pd_name>`;
    return `<Device><Dev_Info>${info}</Dev_Info>${state === '' ? '' : clone}</Device>`;
  });
  const head = '<?xml version="1.0" standalone="yes" ?>\n<SymCLI_ML>\n<Symmetrix>';
  const about = `<Symm_Info><symid>${box.symid}</symid></Symm_Info>`;
  console.log(`${head}${about}${parts.join('\n')}</Symmetrix>\n</SymCLI_ML>`);
  goOn();
}

/**
 * `symld -g GROUP list -v`: the names of the lines, and a block that begins with the physical name,
 * are those that `get_symld` of 1.5 reads. The arrow and the braces have no source.
 */
function listGroup(): void {
  const {name = '', names = {}} = box.group ?? {};
  if (after('-g') !== name) fail(`The specified device group does not exist`);
  for (const [device, logical] of Object.entries(names)) {
    const session = box.sessions.find(({source, target}) => [source, target].includes(device));
    const isClone = session?.target === device;
    console.log(`
    Device Physical Name     : ${isClone ? (session.device ?? '/dev/sdq') : 'Not Visible'}
    Device Symmetrix Name    : ${device}
    Device Logical Name      : ${logical}
    Symmetrix ID             : ${box.symid}`);
    if (session === undefined || session.state === '') continue;
    console.log(`    Clone Device Information:
        {
        Source (SRC) Device Symmetrix Name            : ${session.source}
        Target (TGT) Device Symmetrix Name            : ${session.target}
        State of Session (SRC ====> TGT)              : ${session.state}
        Time of Last Clone Action                     : ${session.changed}
        }`);
  }
  goOn();
}

/** `symdg create -type REGULAR GROUP` and `symld -g GROUP add dev NUMBER NAME` of the guide. */
function makeGroup(): void {
  if (program === 'symdg') box.group = {name: words.at(-1)!, names: {}};
  else if (box.group?.name === after('-g')) box.group.names[after('dev')] = words.at(-1)!;
  else fail('The specified device group does not exist');
}

/** After an activation, `wait_for_active` of 2.1 and 1.5 waits for `copyinprog` or `copied`. */
function goOn(): void {
  if (box.slow === true) return;
  for (const session of box.sessions) {
    if (session.by !== undefined && session.by !== hostname()) continue;
    if (session.state === 'CopyInProg') session.state = 'Copied';
    if (session.state === 'RestInProg') session.state = 'Restored';
    if (session.state === 'ActivateInProg') session.state = 'CopyInProg';
  }
}

/** `DEV001 sym ld CLONE001 ...` (`get_pairs` of 1.5), as the numbers of the devices. */
function pairsOfGroup(): readonly string[] {
  const numbers = new Map(Object.entries(box.group?.names ?? {}).map(([one, name]) => [name, one]));
  return [...words.join(' ').matchAll(/(\S+) sym ld (\S+)/g)].map(
    ([, source = '', target = '']) => `${numbers.get(source)} ${numbers.get(target)}`,
  );
}

/**
 * What a verb needs, and what it leads to. `create` is in the guide. `activate` follows
 * `activable_states` of 2.1, `recreate` the check `is_copied` of 1.5, `restore` and `terminate`
 * `sync_restore` of 2.1. These say when OpenSVC sends a verb, not what else the array accepts.
 */
const verbs: Readonly<Record<string, readonly [readonly string[], string]>> = {
  create: [[''], words.includes('-precopy') ? 'PreCopy' : 'Created'],
  activate: [['Created', 'Recreated', 'PreCopy'], 'ActivateInProg'],
  recreate: [['Copied'], words.includes('-precopy') ? 'PreCopy' : 'Recreated'],
  restore: [['Copied'], 'RestInProg'],
  // With -restored only; without it the whole session ends.
  terminate: [words.includes('-restored') ? ['Restored'] : ['Copied'], 'Copied'],
};

/**
 * The file of `-f` has a pair in each line (`write_pair_file` of 2.1). A success is told on stderr,
 * as in the log of the guide, but in fewer words.
 */
function change(): void {
  const verb = Object.keys(verbs).find((one) => words.includes(one)) ?? '';
  const [from, to] = verbs[verb] ?? fail(`unknown action in ${words.join(' ')}`);
  const pairs = words.includes('-g')
    ? pairsOfGroup()
    : readFileSync(after('-f'), 'utf8').trim().split('\n');
  for (const pair of pairs) {
    const session = box.sessions.find(({source, target}) => pair === `${source} ${target}`);
    if (session === undefined) fail(`Device ${pair} is not in a clone session`);
    if (!from.includes(session.state)) fail(`The session of ${pair} is ${session.state}`);
    session.state = to;
    session.by = hostname();
    const [data, clone] = session.images ?? [];
    if (verb === 'activate' && data !== undefined) writeFileSync(clone!, readFileSync(data));
    if (verb === 'restore' && data !== undefined) writeFileSync(data, readFileSync(clone!));
    session.changed = new Date()
      .toString()
      .slice(0, 24)
      .replace(/^(\S+ \S+ \S+) (\d+) (.*)$/, '$1 $3 $2');
  }
  box.log.push(`${verb} ${pairs.join(', ')}${words.includes('-consistent') ? ' -consistent' : ''}`);
  console.error(`\n'${verb}' operation successfully executed.`);
}

if (box.fault !== undefined) fail(box.fault);
if (program !== 'symdg' && !words.includes('-g') && after('-sid') !== box.symid)
  fail(`The Symmetrix ${after('-sid')} is not known`);
if (program === 'symdev') list();
else if (program === 'symdg' || words.includes('add')) makeGroup();
else if (program === 'symld') listGroup();
else change();
writeState(stateFile, box);

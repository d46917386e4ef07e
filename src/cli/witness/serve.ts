/** The `ha witness` actions that run on the witness machine. */

import {randomBytes} from 'node:crypto';
import {readFile} from 'node:fs/promises';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {familyOf, isLinkLocal} from '../../base/common/ip-address.ts';
import {plural} from '../../base/common/plural.ts';
import {printable} from '../../operator/status/text.ts';
import {codeOf} from '../../witness/code.ts';
import {clusterIdentity, newAuthority} from '../../witness/io/certificates.ts';
import {
  clustersMax,
  isAddress,
  nameFault,
  readRecord,
  mayIssue,
  passesMax,
  withMember,
  witnessPort,
  type Member,
  type WitnessRecord,
} from '../../witness/record.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {interfaces} from '../first-steps/sight.ts';
import {etcdFault, hasSystemd, recordOf, settle, type Settling} from './host.ts';

const secret = (): string => randomBytes(24).toString('base64url');

export function fail({world}: Invocation, why: string, exit: number = exitCodes.failed): number {
  world.stderr.write(`ha: ${printable(why)}\n`);
  return exit;
}

/**
 * Returns the witness's saved settings. If they can not be read, prints the reason and returns the
 * exit code.
 */
export async function known(invocation: Invocation): Promise<WitnessRecord | number> {
  const record = await recordOf(invocation.paths);
  if (record === null) {
    const why =
      'this machine is not a witness. To set one up, run "ha witness create" on the machine ' +
      'that should become the witness';
    return fail(invocation, why, exitCodes.configuration);
  }
  return record.ok ? record.value : fail(invocation, record.error, exitCodes.configuration);
}

function newRecord(typed: string | undefined): WitnessRecord | string {
  const all = interfaces().flatMap(({address}) => (isLinkLocal(address) ? [] : [address]));
  const ipv4 = all.filter((address) => familyOf(address) === 4);
  const own = ipv4.length > 0 ? ipv4 : all;
  const [address = '', ...others] = typed === undefined ? own : [typed];
  if (!isAddress(address) || others.length > 0) {
    const found = typed ?? (own.length === 0 ? 'no address' : own.join(', '));
    return (
      'the witness needs exactly one valid address for the clusters to connect to, ' +
      `but ha found ${found}`
    );
  }
  const authority = newAuthority(Date.now());
  return {version: 1, address, password: secret(), authority, clusters: [], ended: []};
}

/**
 * Creates a witness on this machine. If there is one already, repairs its files, units and users
 * from its record.
 */
export async function create(invocation: Invocation): Promise<number> {
  const {world, command, operands, paths} = invocation;
  const unfit = await etcdFault();
  if (unfit !== null) return fail(invocation, unfit);
  const existing = await recordOf(paths);
  if (existing?.ok === false) return fail(invocation, existing.error, exitCodes.configuration);
  const typed = operands[1];
  const record = existing === null ? newRecord(typed) : existing.value;
  if (typeof record === 'string') {
    return misuse(world, command, `${record}. Run: ha witness create ADDRESS`);
  }
  if (typed !== undefined && typed !== record.address) {
    return fail(
      invocation,
      `this machine is already a witness, with the address ${record.address}`,
    );
  }
  return settled(invocation, record, {changed: namesOf(record), port: 'renew', reclaims: true});
}

async function settled(
  invocation: Invocation,
  record: WitnessRecord,
  how: Settling,
): Promise<number> {
  const {world, paths} = invocation;
  if (!hasSystemd()) {
    world.stderr.write(
      'systemd is not running, so start the witness by hand: ' +
        'run the commands from the unit files in conf/witness.\n',
    );
  }
  const fault = await settle(paths, record, how);
  if (fault !== null)
    return fail(invocation, `${fault}. Correct this, then run: ha witness create`);
  const port = `TCP port ${witnessPort} of ${record.address}`;
  world.stderr.write(`The witness serves ${clustersOf(record)} on ${port}.\n`);
  return exitCodes.done;
}

const namesOf = ({clusters}: WitnessRecord): readonly string[] => clusters.map(({name}) => name);

const clustersOf = ({clusters}: WitnessRecord): string => plural(clusters.length, 'cluster');

const newMember = (name: string): Member => ({
  name,
  pass: `${name}.${randomBytes(6).toString('hex')}`,
  password: secret(),
  sinceMs: Date.now(),
});

/**
 * Adds a cluster to the witness, and first sets this machine up as a witness if necessary. Only the
 * cluster's access code goes to stdout, so that a script can capture it.
 */
export async function add(invocation: Invocation): Promise<number> {
  const {world, command, operands, paths} = invocation;
  const [, name = ''] = operands;
  const fault = nameFault(name);
  if (fault !== null) return misuse(world, command, fault);
  if ((await recordOf(paths)) === null) {
    const exit = await create({...invocation, operands: ['create']});
    if (exit !== exitCodes.done) return exit;
  }
  const record = await known(invocation);
  if (typeof record === 'number') return record;
  if (record.clusters.some((one) => one.name === name)) {
    return fail(
      invocation,
      `the cluster ${name} already has access to this witness. For a new code, run: ` +
        `ha witness renew ${name}`,
    );
  }
  if (record.clusters.length >= clustersMax) {
    return fail(
      invocation,
      `a witness serves at most ${clustersMax} clusters. Use another witness.`,
    );
  }
  return grant(invocation, record, name);
}

async function grant(invocation: Invocation, record: WitnessRecord, name: string): Promise<number> {
  const {world} = invocation;
  if (!mayIssue(record)) {
    const text = `this witness has issued ${passesMax} access codes, which is the limit`;
    return fail(invocation, `${text}. Use another witness.`);
  }
  const member = newMember(name);
  const next = withMember(record, name, member);
  const port = next.ended.length > record.ended.length ? 'restart' : 'keep';
  const exit = await settled(invocation, next, {changed: [name], port});
  if (exit !== exitCodes.done) return exit;
  const {address, authority} = record;
  const identity = clusterIdentity(authority, member.pass, Date.now());
  const {password} = member;
  const code = codeOf({name, address, password, authority: authority.cert, identity});
  world.stderr.write(
    `Run on one node of ${name}: ha witness use\nWhen prompted, enter this code:\n`,
  );
  world.stdout.write(`${code}\n`);
  return exitCodes.done;
}

/**
 * Replaces the named cluster's access code, which invalidates the old code. Without a cluster name,
 * renews the witness's server certificate instead.
 */
export async function renew(invocation: Invocation): Promise<number> {
  const record = await known(invocation);
  if (typeof record === 'number') return record;
  const [, name] = invocation.operands;
  if (name === undefined) {
    return settled(invocation, record, {changed: [], port: 'renew'});
  }
  const isThere = record.clusters.some((one) => one.name === name);
  return isThere ? grant(invocation, record, name) : noSuch(invocation, name);
}

const noSuch = (invocation: Invocation, name: string): number =>
  fail(
    invocation,
    `this witness has no cluster "${name}". To list its clusters, run: ha witness`,
    exitCodes.noSuch,
  );

export async function remove(invocation: Invocation): Promise<number> {
  const {world, flags, operands} = invocation;
  const [, name = ''] = operands;
  const record = await known(invocation);
  if (typeof record === 'number') return record;
  if (!record.clusters.some((one) => one.name === name)) return noSuch(invocation, name);
  const question =
    `Without this witness, the cluster ${name} might no longer fail over automatically. ` +
    `Remove the access of ${name} to this witness? Type yes: `;
  if (flags['yes'] !== true) {
    const answer = world.canAsk ? await world.ask(question) : null;
    if (answer?.trim().toLowerCase() !== 'yes') {
      return fail(
        invocation,
        'nothing was changed; to confirm without a prompt, add --yes',
        exitCodes.unsafe,
      );
    }
  }
  return settled(invocation, withMember(record, name, null), {
    changed: [],
    port: 'restart',
    reclaims: true,
  });
}

/**
 * Rebuilds a witness from a backup of witness.json. The backup has no etcd data, so all slots are
 * lost. A running daemon notices that etcd was rebuilt, and holds no lease there until it has seen
 * its peers write to it. So this command tells the operator what to do if a node is down.
 */
export async function restore(invocation: Invocation): Promise<number> {
  const {world, command, operands, paths} = invocation;
  const [, file] = operands;
  if (file === undefined)
    return misuse(world, command, 'give the path of a backup copy of witness.json');
  const unfit = await etcdFault();
  if (unfit !== null) return fail(invocation, unfit);
  if ((await recordOf(paths)) !== null) {
    return fail(
      invocation,
      'this machine is already a witness, so the backup was not restored. To repair the ' +
        'existing witness, run: ha witness create',
    );
  }
  const text = await readFile(file, 'utf8').catch((error: Error) => error);
  if (typeof text !== 'string') return fail(invocation, text.message);
  const record = readRecord(text);
  if (!record.ok) return fail(invocation, `${file}: ${record.error}`, exitCodes.configuration);
  const exit = await settled(invocation, record.value, {changed: [], port: 'renew'});
  if (exit === exitCodes.done && record.value.clusters.length > 0) {
    world.stderr.write(
      'The nodes of a cluster use this witness again as soon as all of them have written to it.\n' +
        'If a node of a cluster is down, run on another node: ha hb --reset arbitrator#1\n',
    );
  }
  return exit;
}

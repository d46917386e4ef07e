/** A third machine that serves many clusters, and a real pair that needs it for a takeover. */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {accessText, codeOf, type Grant} from '../../src/witness/code.ts';
import {clusterIdentity, newAuthority, portIdentity} from '../../src/witness/io/certificates.ts';
import {recordText, witnessPort, type WitnessRecord} from '../../src/witness/record.ts';
import type {Trouble} from '../../src/witness/troubles.ts';
import type {ClusterNode} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName, type Pair} from './kit/pair.ts';
import {untilWitnessReady} from './kit/witness-ready.ts';
import {Witness, witnessAddress} from './kit/witness.ts';

const options = {disk: 'none'} as const;
const othersCount = 49;
const units = {port: 'ha-witness.service', etcd: 'ha-witness-etcd.service'};

/** The nodes take the code that the witness prints, and start. */
async function joined(pair: Pair, witness: Witness): Promise<void> {
  await witness.admit(pair.cluster.nodes);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  // The service may run before. But without an earlier lease nobody is proved to be gone.
  await witness.untilLeases('node1', 'node2');
  await untilWitnessReady(pair);
}

describe('a witness', () => {
  pairTest('gets a new certificate, and lets a pair take over', options, async (pair) => {
    const witness = await Witness.plug(pair.cluster);
    await witness.setUp('create', witnessAddress);
    await joined(pair, witness);
    await witness.setUp('renew');
    expect(await troublesOf(witness)).toEqual([0]);
    await witness.untilLeases('node1', 'node2');
    expect(await pair.must('node1', 'witness')).toContain('answers after');
    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
    const verdicts = await pair.must('node2', 'events', '--json', '--service', serviceName);
    expect(verdicts).toContain('arbiter-granted');
  });

  pairTest(
    'stops nothing when it is lost, serves again when it is back, and warns of its certificate',
    options,
    async (pair) => {
      const witness = await Witness.plug(pair.cluster);
      await witness.setUp('create', witnessAddress);
      await joined(pair, witness);
      await witness.kill(units.port);
      expect(await troublesOf(witness)).toEqual([3, 'port']);
      await witness.kill(units.etcd);
      await untilCode(pair, 'node1', true);
      const away = await pair.ha('node1', 'witness');
      expect(away.code).toBe(3);
      expect(away.stdout).toContain('Run "ha witness" on the witness machine');
      expect(await pair.must('node1', 'check')).toMatch(/^away .*witness/m);
      witness.startEtcd();
      ageCertificate(witness, 390);
      await witness.startPort();
      await untilCode(pair, 'node1', false);
      expect(await troublesOf(witness)).toEqual([0, 'certificate']);
      await untilCode(pair, 'node1', true, 'WITNESS_CERTIFICATE');
      expect(await pair.must('node1', 'witness')).toContain('ha witness renew');
      await witness.setUp('renew');
      await untilCode(pair, 'node1', false, 'WITNESS_CERTIFICATE');
      await pair.untilRuns('node1', 'node2');
      expect(pair.service.entries().map(({what}) => what)).not.toContain('stop');
    },
  );

  pairTest('serves fifty clusters, and keeps them apart', options, async (pair) => {
    const witness = await Witness.plug(pair.cluster);
    const {record, grants} = recordOfMany();
    writeFileSync(join(witness.folder, 'copy.json'), recordText(record));
    await witness.setUp('restore', join(witness.folder, 'copy.json'));
    await witness.hold(grants.map(codeOf));
    await joined(pair, witness);
    const before = witness.counts();
    await pair.powerOff('node1');
    await pair.untilState('node2', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
    await waitFor('all other nodes have renewed their leases since', () => {
      return witness.counts().renewals >= before.renewals + 2 * othersCount;
    });
    expect(witness.counts()).toMatchObject({lost: 0, holding: 2 * othersCount});
    console.log(`the slowest renewal took ${witness.counts().slowestMs} ms`);

    const [own, other] = [grants[0]!, grants[1]!];
    const visitor = new Visitor(pair.node('node2'), pair.cluster.shared, own);
    const keyOf = (name: string): string =>
      Buffer.from(`/${name}/ha/slot/node1.slot`).toString('base64');
    await visitor.logIn();
    expect(await visitor.post('/v3/kv/range', {key: keyOf(own.name)})).toContain('"count":"1"');
    const foreign = {key: keyOf(other.name)};
    const change = {success: [{request_put: {...foreign, value: 'AA=='}}]};
    expect(await visitor.post('/v3/kv/range', foreign)).toContain('permission denied');
    expect(await visitor.post('/v3/kv/txn', change)).toContain('permission denied');
    expect(await visitor.post('/v3/lease/leases', {})).toContain('does not permit');
    expect(await visitor.post('/v3/maintenance/alarm', {})).toContain('does not permit');

    await witness.must('witness', 'remove', own.name, '--yes');
    await witness.startPort();
    await waitFor('the removed cluster is refused', async () => {
      const said = await visitor.post('/v3/kv/range', {key: keyOf(own.name)});
      return said.includes('no such cluster any more');
    });
    expect(await witness.must('witness')).toMatch(/49 clusters/);
  });
});

/** The exit code of `ha witness`, and the codes of the troubles. */
async function troublesOf(witness: Witness): Promise<readonly unknown[]> {
  const {code, stdout} = await witness.ha('witness', '--json');
  const {troubles} = JSON.parse(stdout) as {readonly troubles: readonly Trouble[]};
  return [code, ...troubles.map((one) => one.code)];
}

function ageCertificate({folder}: Witness, days: number): void {
  const text = readFileSync(join(folder, 'witness/witness.json'), 'utf8');
  const {authority} = JSON.parse(text) as WitnessRecord;
  const {cert, key} = portIdentity(authority, witnessAddress, Date.now() - days * 86_400_000);
  writeFileSync(join(folder, 'witness/server.pem'), cert + key);
}

async function untilCode(
  pair: Pair,
  node: string,
  isRaised: boolean,
  code = 'ARBITER_FAILED',
): Promise<void> {
  await waitFor(`${code} on ${node}: ${isRaised}`, async () => {
    const {codes} = await pair.status(node);
    return codes.includes(code) === isRaised;
  });
}

/** A program on a node that has the access of some cluster. */
class Visitor {
  readonly #node: ClusterNode;
  readonly #grant: Grant;
  readonly #path: string;
  #token = '';

  constructor(node: ClusterNode, folder: string, grant: Grant) {
    this.#node = node;
    this.#grant = grant;
    this.#path = join(folder, 'visitor.pem');
    writeFileSync(this.#path, accessText(grant));
  }

  async logIn(): Promise<void> {
    const {name, password} = this.#grant;
    const said = await this.post('/v3/auth/authenticate', {name, password});
    this.#token = (JSON.parse(said) as {readonly token: string}).token;
  }

  async post(path: string, body: object): Promise<string> {
    const files = ['--cacert', this.#path, '--cert', this.#path, '--key', this.#path];
    const data = ['-H', `Authorization: ${this.#token}`, '-d', JSON.stringify(body)];
    const url = `https://${witnessAddress}:${witnessPort}${path}`;
    const {stdout} = await this.#node.exec(['curl', '-s', '-m', '15', ...files, ...data, url]);
    return stdout;
  }
}

function recordOfMany(): {readonly record: WitnessRecord; readonly grants: readonly Grant[]} {
  const nowMs = Date.now();
  const authority = newAuthority(nowMs);
  const clusters = Array.from({length: othersCount}, (_, at) => ({
    name: `c${at}`,
    pass: `c${at}.1`,
    password: `password of ${at}`,
    sinceMs: nowMs,
  }));
  const grants = clusters.map(({name, pass, password}) => ({
    name,
    address: witnessAddress,
    password,
    authority: authority.cert,
    identity: clusterIdentity(authority, pass, nowMs),
  }));
  const own = {version: 1, address: witnessAddress, password: 'x', ended: []} as const;
  return {record: {...own, authority, clusters}, grants};
}

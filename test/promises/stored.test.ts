/**
 * What daemons of each release stored is opened by the present code: state, journal, disk slots,
 * frames, key and configuration, as `test/upgrade/record-stored.ts` kept them. What came of it is
 * recorded by the names of the present code: who renames a field renames it in `stored.json` too.
 */

import {cpSync, mkdtempSync, readdirSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {gunzipSync} from 'node:zlib';
import {describe, expect, onTestFinished, test} from 'vitest';
import {readBook} from '../../src/operator/alerts/io/book-file.ts';
import type {ClusterConfig} from '../../src/config/types.ts';
import {readHistory} from '../../src/daemon/files/history-file.ts';
import {readAccepted} from '../../src/daemon/files/accepted-files.ts';
import {migrateState} from '../../src/daemon/migration/migrate.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {FolderRecords} from '../../src/drivers/copy/daemon/folders/records.ts';
import {lagHistory} from '../../src/drivers/copy/daemon/replica-status.ts';
import {ActionRecords} from '../../src/base/host/action-records.ts';
import {BootFolder} from '../../src/base/host/boot-folder.ts';
import {LeaderRecords} from '../../src/base/host/leader-records.ts';
import {RunHistory} from '../../src/failover/io/run-history.ts';
import {replayVerdict} from '../../src/operator/forecast/replay.ts';
import {decodeFrame} from '../../src/heartbeat/decode-frame.ts';
import {encodeFrame} from '../../src/heartbeat/encode-frame.ts';
import {HmacAuthenticator} from '../../src/heartbeat/io/hmac-auth.ts';
import {parseKeyFile} from '../../src/base/host/key-file.ts';
import {at, extensionOptionalBit, recordBytes, tagBytes} from '../../src/heartbeat/layout.ts';
import type {Frame} from '../../src/heartbeat/types.ts';
import {openJournal} from '../../src/journal/io/journal-file.ts';
import {readJournal} from '../../src/journal/io/read-journal.ts';
import {verifyJournal} from '../../src/journal/io/verify-journal.ts';
import {frameBytesMax} from '../../src/base/common/limits.ts';
import {accept} from '../config/support.ts';
import {keepStored} from './promised.ts';

const stored = fileURLToPath(new URL('stored', import.meta.url));
const nodes = ['node1', 'node2'] as const;

/** A copy that may be written, as opening some of it does. */
function copyOf(release: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'ha-stored-'));
  onTestFinished(() => rmSync(folder, {recursive: true, force: true}));
  cpSync(join(stored, release), folder, {recursive: true});
  return folder;
}

function configOf(folder: string): ClusterConfig {
  const conf = join(folder, 'conf');
  const names = readdirSync(conf).filter((name) => name.endsWith('.conf'));
  const texts = names.map((name) => [name, readFileSync(join(conf, name), 'utf8')] as const);
  return accept(Object.fromEntries(texts));
}

function authOf(folder: string, {name}: ClusterConfig): HmacAuthenticator {
  const path = join(folder, 'conf/secret.key');
  const keys = parseKeyFile(readFileSync(path, 'utf8'), path);
  if (!keys.ok) throw new Error(keys.error.message);
  return new HmacAuthenticator(name, keys.value);
}

function framesOf(folder: string): readonly Uint8Array[] {
  const lines = readFileSync(join(folder, 'frames.txt'), 'utf8').trim().split('\n');
  return lines.map((line) => new Uint8Array(Buffer.from(line.split(' ')[1]!, 'hex')));
}

/** The liveness record of each node's slot. */
function slotsOf(folder: string, config: ClusterConfig): readonly Uint8Array[] {
  const image = gunzipSync(readFileSync(join(folder, 'disk.gz')));
  const [disk] = config.disks;
  return [...disk!.slotBlock.values()].map((block) => {
    const start = block * recordBytes;
    return new Uint8Array(image.subarray(start, start + recordBytes));
  });
}

function read(bytes: Uint8Array, auth: HmacAuthenticator): Frame {
  const frame = decodeFrame(bytes, auth, {padded: true});
  if (!frame.ok) throw new Error(`a frame is dropped: ${frame.error}`);
  return frame.value;
}

/** What a node noted of tasks, copies and alerts. Null or empty where it has no such file. */
async function notesOf(state: string): Promise<unknown> {
  const runs = async (file: string, ...jobs: readonly string[]): Promise<unknown> => {
    const history = new RunHistory(state, file);
    await history.load();
    return jobs.map((job) => history.lastOf(job)).find((run) => run !== null) ?? null;
  };
  const lags = lagHistory(state);
  await lags.load();
  return {
    task: await runs('schedule.json', 'job/task#1'),
    scheduledCopy: await runs('copies.json', 'files/sync#1'),
    copied: await runs('copied.json', 'files/sync#1@node2', 'files/sync#1'),
    lags: lags.get('files/sync#1') ?? [],
    alerts: await readBook(state),
    folders: await new FolderRecords(state).of('files/sync#1'),
  };
}

async function openAll(release: string): Promise<unknown> {
  const folder = copyOf(release);
  const config = configOf(folder);
  const auth = authOf(folder, config);
  const wallMs = Date.parse(readFileSync(join(folder, 'at.txt'), 'utf8').trim());
  const bootId = readFileSync(join(folder, 'node1/boot_id'), 'utf8').trim();
  const states = await Promise.all(
    nodes.map(async (node) => {
      const [state, own] = [join(folder, node, 'state'), {config, node: nodeName(node)}];
      const migration = await migrateState(state, own, {nowMs: 0, wallMs});
      if (!migration.ok) throw new Error(migration.error.message);
      return [node, migration.value.reading] as const;
    }),
  );
  const journal = join(folder, 'node1/state/journal');
  const all = {sinceSeq: 0, service: null, limit: 10_000};
  const records = await readJournal(journal, all);
  if (!records.ok) throw new Error(records.error.message);
  const verdicts = records.value.records.filter(({kind}) => ['verdict', 'judged'].includes(kind));
  const actions = await ActionRecords.open(join(folder, 'node1/state/actions'), bootId);
  await actions.records.close();
  const apps = new BootFolder(join(folder, 'node1/state'), 'apps');
  const leader = await new LeaderRecords(apps, join(folder, 'node1/run/apps')).read('job/app#1');
  if (!leader.ok) throw new Error(leader.error);
  const accepted = await readAccepted(join(folder, 'node1/state'));
  if (!accepted.ok) throw new Error(accepted.error);
  const history = await readHistory(join(folder, 'node1/state'));
  if (!history.ok) throw new Error(history.error);
  return {
    digest: config.digest,
    // Null: that release kept none.
    accepted: accepted.value?.accepted ?? null,
    generations: history.value.generations,
    contents: [...history.value.contents].map(([mark, bytes]) => [mark, bytes.length]),
    states: Object.fromEntries(states),
    slots: slotsOf(folder, config).map((bytes) => read(bytes, auth)),
    frames: framesOf(folder).map((bytes) => read(bytes, auth)),
    journal: await verifyJournal(journal),
    kinds: [...new Set(records.value.records.map(({kind}) => kind))],
    verdicts: verdicts.map((record) => replayVerdict(record).outcome),
    actions: actions.found,
    leader: leader.value,
    notes: await Promise.all(nodes.map((node) => notesOf(join(folder, node, 'state')))),
  };
}

keepStored('stored', openAll);

/** What our frame says besides what the old one could. */
function additions(ours: Uint8Array, theirs: Uint8Array): Uint8Array {
  // The length differs where something was added, and the tag with it.
  const plain = (bytes: Uint8Array): Uint8Array =>
    bytes.slice(0, bytes.length - tagBytes).fill(0, at.frameBytes, at.frameBytes + 2);
  const [own, old] = [plain(ours), plain(theirs)];
  expect(own.slice(0, old.length)).toEqual(old);
  return own.slice(old.length);
}

describe.each(readdirSync(stored))('what a daemon of %s stored', (release) => {
  test('is told back by our frames so that it understands them', () => {
    const folder = copyOf(release);
    const auth = authOf(folder, configOf(folder));
    for (const bytes of framesOf(folder)) {
      const ours = encodeFrame(read(bytes, auth), {budgetBytes: frameBytesMax, auth}).bytes;
      let more = additions(ours, bytes);
      while (more.length > 0) {
        const view = new DataView(more.buffer, more.byteOffset);
        expect(view.getUint16(0) & extensionOptionalBit).toBe(extensionOptionalBit);
        more = more.subarray(4 + view.getUint16(2));
      }
    }
  });

  test('has a journal that goes on', async () => {
    const directory = join(copyOf(release), 'node1/state/journal');
    const before = await verifyJournal(directory);
    const open = await openJournal({directory, incarnation: 2 ** 31, wallMs: () => Date.now()});
    if (!open.ok) throw new Error(open.error.message);
    const cause = {reason: 'adopted', detail: ''} as const;
    const entry = {kind: 'transition', service: 'web', node: 'node1', atMs: 1, cause, data: {}};
    expect((await open.value.journal.append([entry])).ok).toBe(true);
    await open.value.journal.close();
    const after = await verifyJournal(directory);
    if (!before.ok || !after.ok) throw new Error('the journal can not be read');
    expect([open.value.faults, after.value.faults]).toEqual([[], []]);
    expect(after.value.count).toBe(before.value.count + 1);
  });
});

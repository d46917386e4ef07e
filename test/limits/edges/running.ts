/** Limits of a daemon that runs, and of the commands that speak to it. */

import {once} from 'node:events';
import {connect, type Socket} from 'node:net';
import {fileURLToPath} from 'node:url';
import {readFaults} from '../../../src/tools/drill/fault-options.ts';
import {packAnswer} from '../../../src/operator/control/io/packed-answer.ts';
import type {Exchange, RequestHandler} from '../../../src/operator/control/io/session.ts';
import {listenUnix} from '../../../src/operator/control/io/unix-server.ts';
import {EventFeed} from '../../../src/daemon/requests/follow-events.ts';
import {ReaderTurns} from '../../../src/daemon/requests/reader-turns.ts';
import {taskRunsParallelMax} from '../../../src/daemon/tasks/tasks.ts';
import {run} from '../../../src/base/host/run.ts';
import {RunHistory} from '../../../src/failover/io/run-history.ts';
import {Scheduler} from '../../../src/failover/io/scheduler.ts';
import {localClock} from '../../../src/failover/io/wall-clock.ts';
import {listParts} from '../../../src/journal/io/journal-directory.ts';
import {openJournal, type JournalFile} from '../../../src/journal/io/journal-file.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import type {limits} from '../../../src/base/common/limit-table.ts';
import {peekHeader} from '../../../src/heartbeat/decode-frame.ts';
import {parseSchedule} from '../../../src/base/common/schedule/parse.ts';
import type {Schedule} from '../../../src/base/common/schedule/types.ts';
import {accept, twoLinks} from '../../config/support.ts';
import {scriptResource, serviceOf} from '../../drivers/scripts.ts';
import {clusterConfig, Desk, freeze, node2, web} from '../../engine/rig.ts';
import {driverOf, makeRig} from '../../failover/io/rig.ts';
import {inFolder, repeat, type Edge} from '../edge.ts';
import {collect} from '../../../src/daemon/wake/lists.ts';
import {alertEdges} from './alerts.ts';
import {webEdges} from './web.ts';
import {createRecord, mergeRows} from '../../../src/state/directive-record.ts';

const program = fileURLToPath(new URL('../../../src/cli/main.ts', import.meta.url));
const numbers = (count: number): readonly number[] =>
  Array.from({length: count}, (_, index) => index + 1);

/** Answers nobody. */
const silent: RequestHandler = () => undefined;
const hello = (id: number): string =>
  `${JSON.stringify({v: 1, id, node: null, actor: 'test', op: 'hello'})}\n`;

/** What a daemon says on its socket that is no answer of its handler. */
async function socketSays(
  handler: RequestHandler,
  speak: (path: string) => Promise<readonly Socket[]>,
): Promise<string> {
  return inFolder(async (folder) => {
    const server = await listenUnix(`${folder}/ha.sock`, handler);
    if (!server.ok) throw new Error(server.error.message);
    const sockets = await speak(`${folder}/ha.sock`);
    const last = sockets.at(-1)!;
    const [bytes] = (await once(last, 'data')) as [Buffer];
    for (const socket of sockets) socket.destroy();
    await server.value.close();
    const {exit, text} = JSON.parse(bytes.toString().split('\n')[0]!) as {
      exit: number;
      text: string;
    };
    return exit === 0 ? '' : `${text} (exit code ${exit})`;
  });
}

async function connected(path: string): Promise<Socket> {
  const socket = connect(path);
  await once(socket, 'connect');
  return socket;
}

/** What `ha` says of a line that is none, where no daemon runs. */
const typed = (...words: readonly string[]): Promise<string> =>
  inFolder(async (folder) => {
    const environment = {HA_CONF: folder, HA_STATE: folder, HA_RUN: folder, HA_NODE: 'node1'};
    const argv = [process.execPath, program, ...words];
    const {code, stderr} = await run({argv, deadlineMs: 30_000, environment});
    return code === 2 || stderr.includes('are kept') ? `${stderr} (exit code ${code})` : '';
  });

function scheduleOf(text: string): Schedule {
  const parsed = parseSchedule(text);
  if (!parsed.ok) throw new Error(parsed.error);
  return parsed.value;
}

const withJournal = (use: (journal: JournalFile) => Promise<string>): Promise<string> =>
  inFolder(async (directory) => {
    const options = {directory, incarnation: 1, wallMs: () => 0, fileBytesMax: 1};
    const opened = await openJournal(options);
    if (!opened.ok) throw new Error(opened.error.message);
    const said = await use(opened.value.journal);
    await opened.value.journal.close();
    return said;
  });

const record = {
  kind: 'transition',
  service: 'web',
  node: 'node1',
  atMs: 0,
  cause: {reason: 'adopted', detail: ''},
  data: {},
} as const;

export const runningEdges: Readonly<Record<keyof typeof limits.running, Edge>> = {
  orders(count) {
    const desk = new Desk(clusterConfig({}));
    // The other node has been silent for long enough.
    desk.runUntil(60_000);
    desk.probe('down');
    desk.take();
    for (const _ of numbers(count)) desk.command({verb: 'start', service: web});
    return desk
      .take()
      .filter((line) => /^reply [^0]/.test(line))
      .map((line) => line.replace('reply', 'exit code'))
      .join('\n');
  },
  activeDirectives(count) {
    const desk = new Desk(clusterConfig({}));
    const order = {version: 1, kind: 'freeze', service: web, node: node2, info: freeze} as const;
    const rows = numbers(count - 1).map((number) => ({
      ...order,
      id: String(number),
      service: serviceName(`s${number % 64}`),
    }));
    for (const {service} of rows) desk.engine.byName.set(service, desk.engine.services[0]!);
    mergeRows(desk.engine.standing.record, rows);
    desk.take();
    desk.command({verb: 'freeze', scope: {kind: 'cluster'}, freeze});
    return desk
      .take()
      .filter((line) => /^reply [^0]/.test(line))
      .map((line) => line.replace('reply', 'exit code'))
      .join('\n');
  },
  liftedDirectives(count) {
    const {rows} = createRecord(numbers(count).map((version) => ({id: String(version), version})));
    return rows.size === count ? '' : `${count - rows.size} forgotten`;
  },
  clients: (count) =>
    socketSays(
      (_request, exchange) => exchange.reply({kind: 'end', exit: 0, text: '', data: null}),
      async (path) => {
        const sockets = [];
        for (const _ of numbers(count)) sockets.push(await connected(path));
        sockets.at(-1)!.write(hello(1));
        return sockets;
      },
    ),
  followers: (count) =>
    withJournal(async (journal) => {
      const feed = new EventFeed(journal, {follow: () => () => undefined}, new ReaderTurns());
      const said: string[] = [];
      const exchange: Exchange = {
        reply: (line) =>
          void (line.kind === 'end' && said.push(`${line.text} (exit code ${line.exit})`)),
        onGone: () => undefined,
      };
      const ask = {v: 1, node: null, actor: '', op: 'events', service: null, sinceSeq: 0} as const;
      for (const id of numbers(count)) {
        await feed.answer({...ask, id, limit: 1, follow: true}, exchange);
      }
      feed.close();
      return said.join('\n');
    }),
  requests: (count) =>
    socketSays(
      // Only the last one is answered, where it is heard at all.
      (request, exchange) => {
        if (request.id === count) exchange.reply({kind: 'end', exit: 0, text: '', data: null});
      },
      async (path) => {
        const socket = await connected(path);
        socket.write(repeat(count, hello));
        return [socket];
      },
    ),
  requestBytes: (count) =>
    socketSays(
      (_request, exchange) => exchange.reply({kind: 'end', exit: 0, text: '', data: null}),
      async (path) => {
        const socket = await connected(path);
        socket.write(`${hello(1).trimEnd().padEnd(count)}\n`);
        return [socket];
      },
    ),
  async answerChars(count) {
    const piece = 'x'.repeat(64 * 1_024);
    function* pieces(): Generator<string, void> {
      for (let rest = count; rest > 0; rest -= piece.length) yield piece.slice(0, rest);
    }
    const packed = await packAnswer(pieces());
    return 'why' in packed ? packed.why : '';
  },
  whyChars: (count) => typed('freeze', 'web', '--why', 'x'.repeat(count)),
  events: (count) => typed('events', '--limit', String(count)),
  socketPathBytes: (count) =>
    inFolder(async (folder) => {
      const server = await listenUnix(`${folder}/`.padEnd(count, 'x'), silent);
      if (!server.ok) return `${server.error.message}. ${server.error.hint} (${server.error.code})`;
      await server.value.close();
      return '';
    }),
  async plans(count) {
    const {promise: allBegun, resolve} = Promise.withResolvers<void>();
    let begun = 0;
    const ends = Promise.withResolvers<void>();
    const rig = makeRig({
      driverFor: () =>
        driverOf({
          async stop() {
            begun += 1;
            resolve();
            await ends.promise;
            return {kind: 'done', detail: '', durationMs: 0};
          },
        }),
    });
    const outcomes = numbers(count).map(
      (n) =>
        rig.begin(serviceOf([scriptResource('/x')], {name: serviceName(`s${n}`)}), 'stop').outcome,
    );
    await allBegun;
    const {running: now} = rig.runner.counts();
    ends.resolve();
    await Promise.all(outcomes);
    return now === count && begun === count ? '' : `${count - now} wait, ${now} run`;
  },
  tasks: (count) =>
    inFolder(async (folder) => {
      const begun: string[] = [];
      const schedule = scheduleOf('@1');
      const ends = Promise.withResolvers<{ok: boolean; detail: string}>();
      const history = new RunHistory(folder);
      const scheduler = new Scheduler({
        clock: localClock,
        wallMs: () => Date.now(),
        node: 'node1',
        history,
        jobs: () => numbers(count).map((n) => ({id: `t${n}`, schedule})),
        begin(job) {
          begun.push(job.id);
          return ends.promise;
        },
        missed: () => undefined,
        parallelMax: taskRunsParallelMax,
      });
      scheduler.refresh();
      ends.resolve({ok: true, detail: ''});
      await scheduler.close();
      await history.close();
      return begun.length === count ? '' : `${count - begun.length} wait`;
    }),
  async outputBytes(count) {
    const {stdout} = await run({
      argv: ['head', '-c', String(count), '/dev/zero'],
      deadlineMs: 30_000,
    });
    return stdout.replaceAll('\0', '').trim();
  },
  journalFiles: (count) =>
    withJournal(async (journal) => {
      for (const _ of numbers(count)) await journal.append([record]);
      const parts = await listParts(journal.directory);
      return parts.length === count ? '' : `${count - parts.length} removed, ${parts.length} kept`;
    }),
  frameBytes(count) {
    const read = peekHeader(new Uint8Array(count));
    return read === 'oversized' ? read : '';
  },
  faults(count) {
    const config = accept({'cluster.conf': twoLinks});
    const faults = readFaults({kill: numbers(count).map((n) => `node1@${n}s`)}, config);
    return faults.ok ? '' : faults.error;
  },
  wakeConnections(count) {
    const service = {name: web, epoch: 1, addresses: ['c0000201'], isLeaving: false};
    const {take, lists} = collect(new Map(), [service]);
    for (let n = 0; n < count; n += 1) take(`c0000201${n.toString(16).padStart(16, '0')}`);
    const {connections, isCut} = lists().get(web)!;
    return isCut ? `only ${connections.size} are listed` : '';
  },
  ...webEdges,
  ...alertEdges,
};

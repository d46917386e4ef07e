/**
 * `ha alert test` sends a test message through each `[alert#N]` of cluster.conf. `ha alert list`
 * shows the faults that this node has recorded, and who was told about them.
 */

import {randomUUID} from 'node:crypto';
import {hostname} from 'node:os';
import {bookPath, readBook} from '../../operator/alerts/io/book-file.ts';
import {deliver} from '../../operator/alerts/io/deliver.ts';
import {askForTest} from '../../operator/alerts/io/test-socket.ts';
import {isEvent, lastedMs, type Entry, type Telling} from '../../operator/alerts/book.ts';
import type {Message} from '../../operator/alerts/message.ts';
import type {AlertConfig} from '../../config/options/alert.ts';
import {formatAge} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {plural} from '../../base/common/plural.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {usableConfig} from '../config/usable-config.ts';
import {printJson} from '../terminal/print.ts';

export async function alert(invocation: Invocation): Promise<number> {
  const {operands, world, command} = invocation;
  const [action = 'list', name] = operands;
  if (action === 'test') return test(invocation, name);
  if (action === 'list' && name === undefined) return list(invocation);
  return misuse(
    world,
    command,
    `expected "list", "test" or "test ALERT", found "${operands.join(' ')}"`,
  );
}

async function test(invocation: Invocation, name: string | undefined): Promise<number> {
  const {world, flags} = invocation;
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const {alerts = [], name: cluster, nodes} = loaded.config;
  const chosen = alerts.filter((one) => name === undefined || one.name === name);
  if (chosen.length === 0) {
    const what = name === undefined ? 'no [alert#N]' : `no [${printable(name)}]`;
    world.stderr.write(`ha: cluster.conf has ${what}\n`);
    return exitCodes.noSuch;
  }
  const sample = testMessage(invocation, cluster);
  const message = {...sample, nodeId: 1 + nodes.findIndex((node) => node === sample.teller)};
  const answers = await Promise.all(chosen.map((one) => testOne(invocation, one, message)));
  if (flags['json'] === true) printJson(world, answers);
  else {
    for (const one of answers) {
      const end = one.ok ? 'sent' : 'FAILED';
      world.stdout.write(`${one.alert} ${end} ${printable(`${one.to} (${one.text})`)}\n`);
    }
  }
  const unused = answers.filter(({byDaemon}) => !byDaemon).map((one) => one.alert);
  if (unused.length > 0) {
    world.stderr.write(
      `Tested only from this shell: ${unused.join(', ')}. No daemon uses these settings.\n` +
        'Start the daemon or run "ha apply", then repeat the test.\n',
    );
  }
  return answers.every(({ok}) => ok) ? exitCodes.done : exitCodes.failed;
}

interface Tested {
  readonly alert: string;
  readonly to: string;
  /** True if every address has got the message. */
  readonly ok: boolean;
  readonly text: string;
  readonly byDaemon: boolean;
}

async function testOne({paths}: Invocation, one: AlertConfig, message: Message): Promise<Tested> {
  const asked = await askForTest(paths.run, one, message);
  const {ok, text, refused} = asked ?? (await deliver(one, message, 0));
  const isWhole = ok && refused === undefined;
  return {alert: one.name, to: receiverOf(one), ok: isWhole, text, byDaemon: asked !== null};
}

/** Describes where the alert goes. A webhook's URL is omitted, because it may be a secret. */
function receiverOf({way}: AlertConfig): string {
  if (way.kind === 'mail') return `mail to ${way.to.join(', ')}`;
  return way.kind === 'webhook' ? `webhook, form ${way.form}` : way.argv[0]!;
}

function testMessage({world, paths}: Invocation, cluster: string): Message {
  const teller = paths.nodeName ?? hostname();
  const nowMs = world.wallMs();
  const id = randomUUID();
  return {
    what: 'test',
    id,
    ids: [id],
    cluster,
    teller,
    cause: {
      key: 'TEST',
      kind: 'TEST',
      severity: 'note',
      node: teller,
      service: null,
      sentence: `this is a test alert from ${teller}`,
      proof: ['Nothing is wrong.'],
      commands: ['ha alert list'],
      graceMs: 0,
    },
    others: [],
    sinceMs: nowMs,
    nowMs,
    events: [],
  };
}

async function list({world, paths, flags}: Invocation): Promise<number> {
  const saved = await readBook(paths.state);
  if (!saved.ok) {
    const text = `${bookPath(paths.state)} cannot be read: ${saved.error}`;
    world.stderr.write(`ha: ${printable(text)}\nTo see the current faults: ha status\n`);
    return exitCodes.failed;
  }
  const book = saved.value;
  const nowMs = world.wallMs();
  if (flags['json'] === true) {
    printJson(world, book.map(jsonOf));
    return exitCodes.done;
  }
  if (book.length === 0) world.stdout.write('no faults in the last hour\n');
  for (const entry of book) world.stdout.write(`${linesOf(entry, nowMs).join('\n')}\n`);
  return exitCodes.done;
}

const time = (ms: number): string => new Date(ms).toISOString();

function jsonOf({id, cause, sinceMs, goneMs, overMs, tellings}: Entry): unknown {
  const {severity, kind, service, node, sentence} = cause;
  const alerts = Object.entries(tellings).map(([name, telling]) => ({
    alert: name,
    told: telling.said === 'nothing' ? null : isEvent({cause}) ? 'event' : telling.said,
    by: telling.by,
    at: telling.by === null ? null : time(telling.atMs),
    failedTries: telling.tries,
    fault: telling.fault === '' ? null : telling.fault,
  }));
  const over = overMs === null ? null : time(goneMs ?? overMs);
  return {id, severity, kind, service, node, sentence, since: time(sinceMs), over, alerts};
}

function linesOf(entry: Entry, nowMs: number): readonly string[] {
  const {cause, sinceMs, overMs, tellings} = entry;
  const end = overMs === null ? 'ongoing' : `over after ${formatAge(lastedMs(entry, overMs))}`;
  const told = Object.entries(tellings).map(([name, telling]) =>
    tellingLine(name, telling, nowMs, isEvent(entry)),
  );
  return [
    printable(`${time(sinceMs)} ${cause.severity}, ${end}: ${cause.sentence}`),
    ...(told.length === 0 ? ['  no alert was sent'] : told),
  ];
}

function tellingLine(name: string, telling: Telling, nowMs: number, isOnce: boolean): string {
  const {said, by, atMs, tries, nextMs, fault, refused} = telling;
  const words = {
    nothing: 'not sent yet',
    problem: 'sent',
    clear: isOnce ? 'sent' : 'reported as over',
  }[said];
  const who = by === null ? '' : ` by ${by}, ${formatAge(Math.max(0, nowMs - atMs))} ago`;
  const next = formatAge(Math.max(0, nextMs - nowMs));
  const failed = plural(tries, 'failed attempt');
  const then = refused === undefined ? `next attempt in ${next}` : 'refused for good';
  const wait = tries > 0 ? `; ${failed}, ${then}: ${fault}` : fault && `; ${fault}`;
  return printable(`  ${name}: ${words}${who}${wait}`);
}

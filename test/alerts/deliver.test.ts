/** Alerts to a real SMTP server, a real HTTP receiver, and the sample agents of Pacemaker. */

import {execFile, execFileSync} from 'node:child_process';
import {once} from 'node:events';
import {chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {createServer, type IncomingMessage, type ServerResponse} from 'node:http';
import type {AddressInfo} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {SMTPServer, type SMTPServerOptions} from 'smtp-server';
import {afterAll, afterEach, beforeAll, expect, test} from 'vitest';
import {deliver} from '../../src/operator/alerts/io/deliver.ts';
import type {AlertConfig, MailWay} from '../../src/config/options/alert.ts';
import {naming} from '../naming.ts';
import {alertOf, causeOf, messageOf} from './support.ts';

const folder = mkdtempSync(join(tmpdir(), 'ha-alerts-'));
const inFolder = (name: string): string => join(folder, name);
const ends: (() => unknown)[] = [];

function secret(name: string, text: string): string {
  writeFileSync(inFolder(name), text, {mode: 0o600});
  return inFolder(name);
}

beforeAll(() => {
  const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost'];
  const files = ['-keyout', inFolder('key'), '-out', inFolder('crt')];
  const make = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2'];
  execFileSync('openssl', [...make, ...subject, ...files], {stdio: 'ignore'});
});
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});
afterAll(() => rmSync(folder, {recursive: true, force: true}));

interface MailServer {
  readonly port: number;
  readonly mails: Mail[];
}

interface Mail {
  readonly user: string | undefined;
  readonly isSecure: boolean;
  readonly to: readonly string[];
  readonly text: string;
}

async function mailServer(options: SMTPServerOptions = {}): Promise<MailServer> {
  const mails: Mail[] = [];
  const server = new SMTPServer({
    key: readFileSync(inFolder('key')),
    cert: readFileSync(inFolder('crt')),
    authOptional: true,
    disableReverseLookup: true,
    onAuth: ({username = '', password}, _session, done) =>
      password === 'geheim' ? done(null, {user: username}) : done(new Error('wrong password')),
    onData(stream, session, done) {
      let text = '';
      stream.setEncoding('utf8').on('data', (more: string) => (text += more));
      stream.on('end', () => {
        const to = session.envelope.rcptTo.map(({address}) => address);
        mails.push({user: session.user, isSecure: session.secure, to, text});
        done();
      });
    },
    ...options,
  });
  // A client that ends the connection is no matter for the test.
  server.on('error', () => undefined);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  ends.push(() => new Promise<void>((resolve) => server.close(resolve)));
  return {port: (server.server.address() as AddressInfo).port, mails};
}

const mailTo = (smtp: string, more: Partial<AlertConfig> = {}): AlertConfig =>
  alertOf({
    way: {kind: 'mail', to: ['ops@example.com'], from: 'ha@example.com', smtp},
    caFile: inFolder('crt'),
    ...more,
  });

test('a mail goes over TLS with a password, and has the next command', async () => {
  const {port, mails} = await mailServer();
  const passwordFile = secret('password', 'geheim\n');
  const alert = mailTo(`smtp://ha@localhost:${port}`, {passwordFile});
  expect(await deliver(alert, messageOf(), 1)).toMatchObject({ok: true});
  expect(mails).toMatchObject([{user: 'ha', isSecure: true, to: ['ops@example.com']}]);
  const {text} = mails[0]!;
  expect(text).toContain('Subject: [blue] web is down');
  for (const line of ['app#1 does not answer.', '  ha explain web', 'STARTED -> STOPPED']) {
    expect(text).toContain(line);
  }
});

test('the mails about one fault form a thread, and ask for no automatic reply', async () => {
  const {port, mails} = await mailServer();
  for (const what of ['problem', 'reminder', 'clear'] as const) {
    await deliver(mailTo(`smtp://localhost:${port}`), messageOf({what}), 1);
  }
  const header = (name: string): readonly (string | null)[] =>
    mails.map(({text}) => {
      const [head = ''] = text.split('\r\n\r\n');
      return new RegExp(`^${name}: (.*)`, 'im').exec(head)?.[1] ?? null;
    });
  const first = '<blue.id-1@understudy>';
  expect(header('Auto-Submitted')).toEqual(Array(3).fill('auto-generated'));
  expect(header('In-Reply-To')).toEqual([null, first, first]);
  expect(header('References')).toEqual([null, first, first]);
  // A mail program may drop a mail whose id it has already seen.
  expect(header('Message-ID')[0]).toBe(first);
  expect(new Set(header('Message-ID')).size).toBe(3);
});

test('no password goes to a server without TLS', async () => {
  const {port, mails} = await mailServer({disabledCommands: ['STARTTLS']});
  const passwordFile = secret('password', 'geheim\n');
  const alert = mailTo(`smtp://ha@localhost:${port}`, {passwordFile});
  expect(await deliver(alert, messageOf(), 1)).toMatchObject({ok: false});
  expect(mails).toEqual([]);
});

test('a wrong password and an unknown authority are named, without the password', async () => {
  const {port} = await mailServer();
  const passwordFile = secret('password', 'falsch\n');
  const url = `smtp://ha@localhost:${port}`;
  const refused = await deliver(mailTo(url, {passwordFile}), messageOf(), 1);
  expect(refused).toMatchObject({ok: false, text: expect.stringContaining('wrong password')});
  const stranger = await deliver(mailTo(url, {passwordFile, caFile: null}), messageOf(), 1);
  expect(stranger).toMatchObject({ok: false, text: expect.stringContaining('certificate')});
  expect(refused.text + stranger.text).not.toContain('falsch');
});

/** Runs `deliver` where /etc has another configuration of the mail program. */
const inOwnEtc = `
mkdir $0/upper
mount -t tmpfs none $0/upper
mkdir $0/upper/files $0/upper/work
mount -t overlay -o lowerdir=/etc,upperdir=$0/upper/files,workdir=$0/upper/work none /etc
cat >/etc/msmtprc
exec "$@"
`;
const delivering = `
const [path, alert, message] = process.argv.slice(1);
const {deliver} = await import(path);
console.log(JSON.stringify(await deliver(JSON.parse(alert), JSON.parse(message), 1)));
`;

function bySendmail(port: number, to = ['ops@example.com']): Promise<unknown> {
  const alert = alertOf({way: {kind: 'mail', to, from: null, smtp: null}});
  const path = new URL('../../src/operator/alerts/io/deliver.ts', import.meta.url).href;
  const node = [process.execPath, '--input-type=module', '-e', delivering, path];
  const own = mkdtempSync(inFolder('etc-'));
  const shell = ['--mount', 'sh', '-ec', inOwnEtc, own, ...node];
  const child = execFile('unshare', [...shell, JSON.stringify(alert), JSON.stringify(messageOf())]);
  const aliases = secret('aliases', 'root: admin@example.com\n');
  const account = `account default\naliases ${aliases}`;
  child.stdin!.end(`${account}\nhost 127.0.0.1\nport ${port}\nfrom ha@example.com\n`);
  return new Promise((resolve, reject) => {
    let said = '';
    child.stdout!.on('data', (more: string) => (said += more));
    child.stderr!.on('data', (more: string) => (said += more));
    child.on('close', (code) => (code === 0 ? resolve(JSON.parse(said)) : reject(new Error(said))));
  });
}

test('without a server, the sendmail program of the node sends the mail', async () => {
  const {port, mails} = await mailServer({disabledCommands: ['STARTTLS']});
  expect(await bySendmail(port)).toEqual({ok: true, text: 'sendmail: exit code 0'});
  expect(mails).toMatchObject([{to: ['ops@example.com']}]);
  expect(mails[0]!.text).toContain('Subject: [blue] web is down');
});

test('what sendmail says when it fails is in the answer', async () => {
  const {port} = await mailServer({
    onRcptTo: (_to, _session, done) => done(new Error('no such user')),
  });
  const answer = {
    ok: false,
    text: expect.stringMatching(/^sendmail: exit code \d+, .*no such user/),
  };
  expect(await bySendmail(port)).toMatchObject(answer);
});

/** An address such as 550@example.com is refused with that code. */
const picky: SMTPServerOptions = {
  onRcptTo({address}, _session, done) {
    const responseCode = Number.parseInt(address, 10);
    done(responseCode > 0 ? Object.assign(new Error('no'), {responseCode}) : undefined);
  },
};

function mailWith(port: number, way: Partial<MailWay>, more = {}): ReturnType<typeof deliver> {
  const alert = mailTo(`smtp://localhost:${port}`, more);
  return deliver({...alert, way: {...(alert.way as MailWay), ...way}}, messageOf(), 1);
}

test('sendmail applies the alias of root, also beside a bad address', async () => {
  const {port, mails} = await mailServer(picky);
  const refused = ['550@example.com'];
  expect(await bySendmail(port, [...refused, 'root'])).toMatchObject({ok: true, refused});
  expect(mails).toMatchObject([{to: ['admin@example.com']}]);
});

test('a mail that one address takes is sent, and only a 5yz for all is final', async () => {
  const {port, mails} = await mailServer(picky);
  const [gone, later] = ['550@example.com', '450@example.com'];
  expect(await mailWith(port, {to: [gone, 'root', later]})).toEqual({
    ok: true,
    text: naming(gone),
    refused: [gone, later],
    deferred: [later],
  });
  expect(await mailWith(port, {to: [gone]})).toMatchObject({ok: false, isPermanent: true});
  expect(await mailWith(port, {to: [later, gone]})).toEqual({ok: false, text: naming('450')});
  expect(mails).toMatchObject([{to: [expect.stringMatching(/^root@./)]}]);
});

test('a relay with an unknown certificate gets mail only if starttls allows it', async () => {
  const {port, mails} = await mailServer();
  const unknown = {caFile: null};
  expect(await mailWith(port, {}, unknown)).toEqual({
    ok: false,
    text: naming('ca_file', 'starttls'),
  });
  await mailWith(port, {starttls: 'unverified'}, unknown);
  await mailWith(port, {starttls: 'never'}, unknown);
  expect(mails).toMatchObject([{isSecure: true}, {isSecure: false}]);
  const plain = await mailServer({disabledCommands: ['STARTTLS']});
  expect(await mailWith(plain.port, {starttls: 'required'})).toMatchObject({ok: false});
});

test('smtps is encrypted from the start, and checks the name of the server', async () => {
  const {port, mails} = await mailServer({secure: true});
  expect(await mailWith(port, {smtp: `smtps://localhost:${port}`})).toMatchObject({ok: true});
  expect(await mailWith(port, {smtp: `smtps://127.0.0.1:${port}`})).toMatchObject({ok: false});
  expect(mails).toMatchObject([{isSecure: true}]);
});

test('a mail server that never greets is left', async () => {
  const {port} = await mailServer({onConnect: () => undefined});
  expect(await mailWith(port, {}, {timeoutMs: 300})).toEqual({ok: false, text: naming('0.3 s')});
});

type Answerer = (request: IncomingMessage, response: ServerResponse) => void;

async function receiver(answer: Answerer): Promise<{url: string; bodies: unknown[]}> {
  const bodies: unknown[] = [];
  const server = createServer((request, response) => {
    let text = '';
    request.setEncoding('utf8').on('data', (more: string) => (text += more));
    request.on('end', () => {
      bodies.push(JSON.parse(text));
      answer(request, response);
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  ends.push(() => {
    server.closeAllConnections();
    server.close();
  });
  const {port} = server.address() as AddressInfo;
  return {url: `http://127.0.0.1:${port}/hook/geheim`, bodies};
}

const hook = (webhook: string, more: object = {}): AlertConfig['way'] => ({
  kind: 'webhook',
  webhook,
  form: 'json',
  template: null,
  ...more,
});

test('a receiver that fails or hangs is named, and its address stays secret', async () => {
  const broken = await receiver((_, response) => response.writeHead(500).end('no disk\nmore'));
  const answer = await deliver(alertOf({way: hook(broken.url)}), messageOf(), 1);
  expect(answer).toMatchObject({ok: false, text: expect.stringContaining('status 500, no disk')});
  const silent = await receiver(() => undefined);
  const late = await deliver(alertOf({way: hook(silent.url), timeoutMs: 300}), messageOf(), 1);
  expect(late.ok).toBe(false);
  expect(answer.text + late.text).not.toContain('geheim');
});

test('each form has what its receiver needs, and text stays text', async () => {
  const {url, bodies} = await receiver((_, response) => response.end('ok'));
  const message = messageOf({cause: causeOf({sentence: 'web is down: "<!channel>"'})});
  const passwordFile = secret('routing', 'key-1\n');
  for (const form of ['json', 'slack', 'teams', 'pagerduty']) {
    const way = hook(url, {form});
    expect((await deliver(alertOf({way, passwordFile}), message, 1)).ok).toBe(true);
  }
  const over = {...message, what: 'clear'} as const;
  await deliver(alertOf({way: hook(url, {form: 'pagerduty'}), passwordFile}), over, 1);
  const [json, slack, teams, incident, end] = bodies;
  expect(json).toMatchObject({state: 'problem', service: 'web', commands: ['ha explain web']});
  expect(JSON.stringify(slack)).toContain('&lt;!channel&gt;');
  expect(slack).toMatchObject({text: expect.not.stringContaining('<!')});
  expect(teams).toMatchObject({attachments: [{content: {type: 'AdaptiveCard'}}]});
  const dedup = {routing_key: 'key-1', dedup_key: 'blue/id-1'};
  expect(incident).toMatchObject({...dedup, event_action: 'trigger'});
  expect(end).toMatchObject({...dedup, event_action: 'resolve'});
});

const date = 'Fri, 20 Nov 2026 22:10:00 GMT';

test.each([
  [429, {'retry-after': '120'}, {retryAfterMs: 120_000}],
  [503, {date, 'retry-after': date.replace(':10:', ':15:')}, {retryAfterMs: 300_000}],
  [429, {'retry-after': '999999'}, {retryAfterMs: 3_600_000}],
  [429, {'retry-after': 'soon'}, {retryAfterMs: 60_000}],
  [400, {}, {isPermanent: true}],
  [404, {}, {}],
])('status %i with %j means %j, and the page keeps no secret', async (status, headers, meaning) => {
  const {url} = await receiver((asked, response) =>
    response.writeHead(status, headers).end(asked.url),
  );
  const text = `${new URL(url).host}: status ${status}, ***`;
  expect(await deliver(alertOf({way: hook(url)}), messageOf(), 1)).toEqual({
    ok: false,
    text,
    ...meaning,
  });
});

test.each(['test', 'event'] as const)('PagerDuty keeps no incident of a %s', async (what) => {
  const {url, bodies} = await receiver((_, response) => response.writeHead(202).end());
  await deliver(alertOf({way: hook(url, {form: 'pagerduty'})}), messageOf({what}), 1);
  expect(bodies).toMatchObject([
    {dedup_key: 'blue/id-1', event_action: 'trigger'},
    {dedup_key: 'blue/id-1', event_action: 'resolve'},
  ]);
});

test('a chat gets an attachment with one code block, and without mentions', async () => {
  const {url, bodies} = await receiver((_, response) => response.end('ok'));
  const cause = causeOf({sentence: '````` @channel ops@example.com'});
  await deliver(alertOf({way: hook(url, {form: 'slack'})}), messageOf({cause}), 1);
  const {text, attachments} = bodies[0] as {text: string; attachments: [{text: string}]};
  expect(text.match(/```|@\w+/g)).toEqual(['@example']);
  expect(attachments[0].text.match(/```|@\w+/g)).toEqual(['```', '@example', '```']);
  expect(attachments[0].text).toContain('ha explain web');
});

test('a program runs as its user or not at all, and learns the number of the node', async () => {
  const argv = ['/bin/sh', '-c', 'echo $(id -un) $CRM_alert_nodeid token=abc'];
  const as = (user: string): Promise<unknown> =>
    deliver(
      alertOf({way: {kind: 'command', argv, recipient: null, user}}),
      messageOf({nodeId: 2}),
      1,
    );
  expect(await as('nobody')).toEqual({ok: true, text: 'exit code 0: nobody 2 token=***'});
  expect(await as('no-such-user')).toEqual({ok: false, text: naming('no-such-user')});
});

test('a template is filled, and stays JSON', async () => {
  const {url, bodies} = await receiver((_, response) => response.end());
  const template = secret('template', '{"a": ["{title}"], "n": 5, "x": "{unknown}"}');
  const message = messageOf({cause: causeOf({sentence: 'a "quoted" fault'})});
  const answer = await deliver(alertOf({way: hook(url, {template})}), message, 1);
  expect(answer.ok).toBe(true);
  expect(bodies).toEqual([{a: ['[blue] a "quoted" fault'], n: 5, x: '{unknown}'}]);
});

test('a program gets the variables of Pacemaker, and its end is named', async () => {
  const script = inFolder('agent');
  writeFileSync(script, `#!/bin/sh\nenv | sort >"$CRM_alert_recipient"\necho done\n`);
  chmodSync(script, 0o700);
  const recipient = inFolder('env');
  const way = {kind: 'command', argv: [script], recipient} as const;
  expect(await deliver(alertOf({way}), messageOf({ids: ['id-1', 'id-2']}), 7)).toEqual({
    ok: true,
    text: 'exit code 0: done',
  });
  const lost = causeOf({kind: 'NODE_LOST', node: 'node2', service: null});
  const seen = readFileSync(recipient, 'utf8');
  expect(seen).toContain('CRM_alert_kind=resource\n');
  expect(seen).toContain('CRM_alert_node_sequence=7\n');
  expect(seen).toContain('HA_alert_id=id-1\nHA_alert_ids=id-1 id-2\n');
  await deliver(alertOf({way}), messageOf({cause: lost}), 8);
  expect(readFileSync(recipient, 'utf8')).toMatch(
    /CRM_alert_desc=lost\nCRM_alert_kind=node\nCRM_alert_node=node2\n/,
  );
  const gone = {kind: 'command', argv: [inFolder('none')], recipient} as const;
  expect(await deliver(alertOf({way: gone}), messageOf(), 9)).toMatchObject({ok: false});
});

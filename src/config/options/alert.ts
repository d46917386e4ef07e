/** `[alert#N]` of cluster.conf: who gets an alert about which faults, and how it is sent. */

import {nodeName, serviceName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {IniSection} from '../read/ini.ts';
import {key} from '../read/key.ts';
import type {Place} from '../findings/place.ts';
import {readSection, type Section} from '../section/section.ts';
import type {Settings} from '../read/settings.ts';

export const alertKeys = {
  mail: key.text('The email addresses to which alerts are sent.'),
  from: key.word('The sender address of the emails.', {
    otherwise: "`understudy@` followed by the node's name",
  }),
  smtp: key.word(
    'The mail server, as `smtp://USER@HOST:587` or `smtps://USER@HOST`. If you give a user, ' +
      'the server must offer TLS.',
    {otherwise: "the node's `sendmail`"},
  ),
  starttls: key.choice(
    'Whether the connection to the `smtp` server is [encrypted](reference/alerts.md#mail).',
    {choices: ['offered', 'required', 'unverified', 'never'], default: 'offered'},
  ),
  webhook: key.word('An HTTP URL to which alerts are sent as JSON.'),
  webhook_file: key.path(
    'A file with mode 0600 that contains the webhook URL. Use it instead of `webhook` if the ' +
      'URL is a secret, as it is with Slack and Teams.',
  ),
  form: key.choice('The JSON format that the receiver expects.', {
    choices: ['json', 'slack', 'teams', 'pagerduty'],
    default: 'json',
  }),
  template: key.path(
    'A file with a template for [a custom JSON format](reference/alerts.md#webhooks).',
  ),
  proxy: key.word('The HTTP proxy for the webhook, as `http://HOST:3128` or `https://USER@HOST`.'),
  proxy_password_file: key.path(
    'A file with mode 0600 that contains the password of the proxy user.',
  ),
  command: key.command(
    'A program to run for each alert. It receives the same [environment ' +
      'variables](reference/alerts.md#programs) as a Pacemaker alert agent.',
    {pathOnly: true},
  ),
  recipient: key.text('The value that the program receives in `CRM_alert_recipient`.'),
  user: key.name('The user that the program runs as.', {otherwise: "the daemon's user"}),
  password_file: key.path(
    'A file with mode 0600 that contains the password for `smtp`, or the PagerDuty routing ' +
      'key.',
  ),
  ca_file: key.path("The CA certificates with which the server's certificate is verified.", {
    otherwise: 'the CA certificates of the system and of Node.js',
  }),
  severity: key.choice('The lowest severity that is reported.', {
    choices: ['critical', 'warning', 'note'],
    default: 'warning',
  }),
  services: key.names('Only faults of the listed services or nodes are reported.', {
    otherwise: 'all',
  }),
  nodes: key.names('Only faults of the listed services or nodes are reported.', {otherwise: 'all'}),
  after: key.duration('How long a fault must last before it is reported.', {
    range: [0, '1h'],
    default: '20s',
  }),
  remind: key.duration(
    'The interval between reminders while a fault lasts. 0 disables reminders.',
    {range: [0, '30d'], default: '4h'},
  ),
  timeout: key.duration('The timeout of one delivery attempt.', {
    range: ['1s', '5m'],
    default: '30s',
  }),
} as const;

type AlertSettings = Settings<typeof alertKeys>;

export interface MailWay {
  readonly kind: 'mail';
  readonly to: readonly string[];
  readonly from: string | null;
  /** `smtp://USER@HOST:PORT` or `smtps://...`. Null: mails are sent with the program `sendmail`. */
  readonly smtp: string | null;
  readonly starttls?: AlertSettings['starttls'];
}

export interface WebhookWay {
  readonly kind: 'webhook';
  /** The webhook URL, or a file whose first line is the URL. */
  readonly webhook: string | {readonly file: string};
  readonly form: AlertSettings['form'];
  /** A file with a template for the JSON to send. */
  readonly template: string | null;
  /** `http://USER@HOST:PORT` or `https://...`. */
  readonly proxy?: string;
  readonly proxyPasswordFile?: string;
}

export interface CommandWay {
  readonly kind: 'command';
  readonly argv: readonly string[];
  readonly recipient: string | null;
  readonly user?: string;
}

export interface AlertConfig extends Pick<
  AlertSettings,
  'passwordFile' | 'caFile' | 'severity' | 'afterMs' | 'remindMs' | 'timeoutMs'
> {
  /** The name of the section, such as `alert#1`. */
  readonly name: string;
  readonly way: MailWay | WebhookWay | CommandWay;
  /** Only faults of these services cause an alert. Null means all services. */
  readonly services: readonly ServiceName[] | null;
  readonly nodes: readonly NodeName[] | null;
  readonly place: Place;
}

type Values = Section<typeof alertKeys>;

export function readAlerts(
  sections: readonly IniSection[],
  nodes: readonly string[],
  report: Report,
): readonly AlertConfig[] {
  const most = limits.cluster.alerts.most;
  const excess = sections[most];
  if (excess !== undefined) {
    const message = `at most ${most} [alert#N] sections are allowed, found ${sections.length}`;
    report('HA_CONF_TOO_MANY', excess, message);
  }
  return sections.slice(0, most).flatMap((section) => readAlert(section, nodes, report));
}

/**
 * Reports alert sections that name a service that does not exist. No fault would match that name.
 */
export function checkAlerts(
  alerts: readonly AlertConfig[],
  known: ReadonlySet<string>,
  report: Report,
): void {
  for (const {name: alert, services: wanted, place} of alerts) {
    const unknown = wanted?.find((name) => !known.has(name));
    if (unknown === undefined) continue;
    const message = `${alert} names the service ${quote(unknown)}, which does not exist`;
    report('HA_CONF_UNKNOWN_SERVICE', place, message);
  }
}

function readAlert(
  section: IniSection,
  nodes: readonly string[],
  report: Report,
): readonly AlertConfig[] {
  const values = readSection(section, alertKeys, {report, nodes});
  const way = wayOf(values, report);
  if (way === null) return [];
  reportIdleKeys(values, report);
  const named = values.get('nodes');
  const strange = named?.find((node) => !nodes.includes(node));
  if (strange !== undefined) {
    const message = `the key "nodes" lists ${quote(strange)}, which is not a node of the cluster`;
    report('HA_CONF_UNKNOWN_NODE', values.placeOf('nodes'), message);
  }
  return [
    {
      name: section.name,
      way,
      passwordFile: values.get('password_file'),
      caFile: values.get('ca_file'),
      severity: values.get('severity'),
      services: values.get('services')?.map(serviceName) ?? null,
      nodes: named?.map(nodeName) ?? null,
      afterMs: values.get('after'),
      remindMs: values.get('remind'),
      timeoutMs: values.get('timeout'),
      place: values.place,
    },
  ];
}

const companions = [
  ['starttls', ['smtp']],
  ['proxy', ['webhook', 'webhook_file']],
  ['proxy_password_file', ['proxy']],
  ['user', ['command']],
] as const;

function reportIdleKeys(values: Values, report: Report): void {
  for (const [name, needed] of companions) {
    if (!values.has(name) || needed.some((other) => values.has(other))) continue;
    const message = `the key "${name}" has no effect without the key "${needed[0]}"`;
    report('HA_CONF_UNKNOWN_KEY', values.placeOf(name), message, 'Remove this line.');
  }
}

function wayOf(values: Values, report: Report): AlertConfig['way'] | null {
  const ways = ['mail', 'webhook', 'webhook_file', 'command'] as const;
  const written = ways.filter((name) => values.has(name));
  const [kind] = written;
  if (kind === undefined || written.length > 1) {
    const found = kind === undefined ? 'none of them' : written.join(' and ');
    const message =
      'an alert needs exactly one of the keys mail, webhook, webhook_file ' +
      `and command, but this one has ${found}`;
    const hint = 'Set one of these keys. To use several, add an [alert#N] section for each.';
    const code = kind === undefined ? 'HA_CONF_MISSING_KEY' : 'HA_CONF_BAD_VALUE';
    report(code, values.place, message, hint);
    return null;
  }
  if (kind === 'mail') return mailOf(values, report);
  if (kind !== 'command') return webhookOf(values, report);
  const argv = values.get('command');
  if (argv === null) return null;
  const user = values.get('user');
  return {kind, argv, recipient: values.get('recipient'), ...(user !== null && {user})};
}

const addressForm = /^[^\s@<>"(),;:\\]+@[^\s@<>"(),;:\\]+$/;

function mailOf(values: Values, report: Report): MailWay | null {
  const to = (values.get('mail') ?? '').split(/[\s,;]+/).filter((word) => word !== '');
  const strange = to.find((word) => !isAddress(word));
  if (to.length === 0 || strange !== undefined) {
    const found = quote(strange ?? '');
    const rule = 'the key "mail" must list addresses such as ops@example.com';
    const message = `${rule}, but ${strange === undefined ? 'lists none' : `contains ${found}`}`;
    report('HA_CONF_BAD_VALUE', values.placeOf('mail'), message);
    return null;
  }
  const from = values.get('from');
  if (from !== null && !isAddress(from)) {
    const found = `but is ${quote(from)}`;
    const message = `the key "from" must be an address such as ha@example.com, ${found}`;
    report('HA_CONF_BAD_VALUE', values.placeOf('from'), message);
    return null;
  }
  const smtp = values.get('smtp');
  if (smtp === null) return {kind: 'mail', to, from, smtp};
  if (isServer(smtp, 'smtp')) return {kind: 'mail', to, from, smtp, ...tlsOf(values, smtp, report)};
  const message = 'the key "smtp" must be an smtp or smtps URL without a password or path';
  const hint =
    'Write smtp://USER@HOST:PORT or smtps://USER@HOST. ' +
    'Put the password into a file, and set password_file to its path.';
  report('HA_CONF_BAD_VALUE', values.placeOf('smtp'), message, hint);
  return null;
}

function tlsOf(values: Values, smtp: string, report: Report): Pick<MailWay, 'starttls'> {
  const starttls = values.written('starttls');
  if (starttls === null) return {};
  const {protocol, username} = new URL(smtp);
  const isWeak = starttls === 'unverified' || starttls === 'never';
  if (!isWeak || (protocol === 'smtp:' && username === '')) return {starttls};
  const message = `starttls = ${starttls} is not allowed with a user, or with smtps`;
  const hint = 'Remove this line, and name the authority of the mail server in ca_file.';
  report('HA_CONF_BAD_VALUE', values.placeOf('starttls'), message, hint);
  return {};
}

/**
 * True for an email address, and for a local user such as `root`, which `sendmail` also accepts.
 */
const isAddress = (word: string): boolean => addressForm.test(word) || /^[a-z][\w.-]*$/i.test(word);

function isServer(text: string, scheme: 'smtp' | 'http'): boolean {
  const url = URL.parse(text);
  return (
    url !== null &&
    [`${scheme}:`, `${scheme}s:`].includes(url.protocol) &&
    url.hostname !== '' &&
    url.password === '' &&
    ['', '/'].includes(url.pathname)
  );
}

/**
 * Reads the webhook settings. Findings never show the URL, because anybody who knows it can post to
 * the channel.
 */
function webhookOf(values: Values, report: Report): WebhookWay | null {
  const webhook = values.get('webhook');
  const file = values.get('webhook_file');
  if (webhook === null && file === null) return null;
  const form = values.get('form');
  if (webhook !== null && !isHook(webhook)) {
    const message = 'the key "webhook" must be an http or https URL';
    report('HA_CONF_BAD_VALUE', values.placeOf('webhook'), message, 'Write https://HOST/PATH.');
    return null;
  }
  if (form === 'pagerduty' && !values.has('password_file')) {
    const hint = 'Write the PagerDuty routing key into a file, and set password_file to its path.';
    report(
      'HA_CONF_MISSING_KEY',
      values.place,
      'form = pagerduty needs the key "password_file"',
      hint,
    );
    return null;
  }
  const address = webhook ?? {file: file!};
  const template = values.get('template');
  return {kind: 'webhook', webhook: address, form, template, ...proxyOf(values, report)};
}

function proxyOf(values: Values, report: Report): Pick<WebhookWay, 'proxy' | 'proxyPasswordFile'> {
  const proxy = values.get('proxy');
  const file = values.get('proxy_password_file');
  if (proxy === null) return {};
  if (isServer(proxy, 'http')) return {proxy, ...(file !== null && {proxyPasswordFile: file})};
  const message = 'the key "proxy" must be an http or https URL without a password or path';
  const hint =
    'Write http://HOST:PORT or http://USER@HOST:PORT. ' +
    'Put the password into a file, and set proxy_password_file to its path.';
  report('HA_CONF_BAD_VALUE', values.placeOf('proxy'), message, hint);
  return {};
}

export function isHook(text: string): boolean {
  const url = URL.parse(text);
  return url !== null && ['http:', 'https:'].includes(url.protocol) && url.hostname !== '';
}

/** Returns the paths of an alert's password files, CA file and webhook file. */
export function alertSecrets({way, passwordFile, caFile}: AlertConfig): readonly string[] {
  const hook = way.kind === 'webhook' && typeof way.webhook === 'object' ? way.webhook.file : null;
  const proxy = way.kind === 'webhook' ? (way.proxyPasswordFile ?? null) : null;
  return [passwordFile, caFile, hook, proxy].filter((path) => path !== null);
}

/** Returns the program or the template that an `[alert#N]` names. */
export function alertScripts({way}: AlertConfig): readonly string[] {
  if (way.kind === 'command') return way.argv.slice(0, 1);
  return way.kind === 'webhook' && way.template !== null ? [way.template] : [];
}

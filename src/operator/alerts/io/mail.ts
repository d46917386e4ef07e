/** Sends an alert as an email: by SMTP, or with the `sendmail` program of the node. */

import {readFile} from 'node:fs/promises';
import {hostname} from 'node:os';
import {createTransport} from 'nodemailer';
import type {AlertConfig, MailWay} from '../../../config/options/alert.ts';
import {run} from '../../../base/host/run.ts';
import type {Answer} from '../answer.ts';
import {atHost, fullName} from '../mail-names.ts';
import {textOf, titleOf, type Message} from '../message.ts';
import {bySmtp, type Letter, type Receipt} from './smtp.ts';

/** EX_NOUSER of sysexits.h. */
const noSuchUser = 67;

export async function sendMail(
  alert: AlertConfig,
  way: MailWay,
  message: Message,
): Promise<Answer> {
  const {cluster, id, what} = message;
  const thread = `<${cluster}.${id}@understudy>`;
  const host = fullName(hostname(), await readFile('/etc/hosts', 'utf8').catch(() => ''));
  const mail: Letter = {
    from: atHost(way.from ?? 'understudy', host),
    to: way.to.map((address) => atHost(address, host)),
    subject: titleOf(message),
    text: `${textOf(message)}\n`,
    // Mail programs show messages with these headers as one thread: the alert, its reminders, and
    // the message that the fault is over.
    ...(what === 'problem' ? {messageId: thread} : {inReplyTo: thread, references: thread}),
    headers: {'Auto-Submitted': 'auto-generated'},
    disableFileAccess: true,
    disableUrlAccess: true,
  };
  if (way.smtp === null) return answerOf('sendmail', await bySendmail(mail, way, alert.timeoutMs));
  const server = new URL(way.smtp);
  return answerOf(server.host, await bySmtp(mail, {alert, way, server, host}));
}

/** A mail that one address has got counts as sent. Otherwise it would get it again and again. */
function answerOf(server: string, receipts: readonly Receipt[]): Answer {
  const taken = receipts.find(({end}) => end === 'taken');
  const others = receipts.filter(({end}) => end !== 'taken');
  const deferred = others.filter(({end}) => end === 'deferred').map(({address}) => address);
  const why = [...new Set(others.map(({text}) => text))].join('; ');
  if (taken === undefined) {
    return {
      ok: false,
      text: `${server}: ${why}`,
      ...(deferred.length === 0 && {isPermanent: true}),
    };
  }
  if (others.length === 0) return {ok: true, text: `${server}: ${taken.text}`};
  const refused = others.map(({address}) => address);
  const text = `${server}: ${taken.text}; refused: ${refused.join(', ')}: ${why}`;
  return {ok: true, text, refused, deferred};
}

/**
 * One call for each address, because some programs send nothing if one address is bad. A local user
 * stays without a domain, so that the aliases of the node apply.
 */
async function bySendmail(mail: Letter, {to}: MailWay, deadlineMs: number): Promise<Receipt[]> {
  const composer = createTransport({streamTransport: true, buffer: true, newline: 'unix'});
  const input = ((await composer.sendMail(mail)).message as Buffer).toString('utf8');
  const send = async (address: string): Promise<Receipt> => {
    const argv = ['/usr/sbin/sendmail', '-i', '--', address];
    const {kind, code, stderr, fault} = await run({argv, deadlineMs, input});
    const why = [fault, stderr.trim().replace(/\s*\n\s*/g, '; ')].find((text) => text !== '');
    const how = kind === 'exited' ? `exit code ${code}` : kind;
    const text = why === undefined ? how : `${how}, ${why}`;
    if (kind === 'exited' && code === 0) return {address, end: 'taken', text};
    return {address, end: code === noSuchUser ? 'refused' : 'deferred', text};
  };
  return Promise.all([...new Set(to)].map(send));
}

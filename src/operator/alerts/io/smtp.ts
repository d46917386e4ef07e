/** Hands a mail to an SMTP server, and says what became of each address. */

import {once} from 'node:events';
import {Socket} from 'node:net';
import {createTransport, type SendMailOptions} from 'nodemailer';
import type {AlertConfig, MailWay} from '../../../config/options/alert.ts';
import {readSecret} from '../../../base/host/secret-file.ts';
import {greetingName} from '../mail-names.ts';
import {authorities, connectionFault} from '../../../base/host/authorities.ts';
import {Deadline} from '../../../base/os/deadline.ts';

export type Letter = SendMailOptions & {readonly from: string; readonly to: string[]};

export interface Receipt {
  readonly address: string;
  /** `refused` is for good. After `deferred` another attempt may succeed. */
  readonly end: 'taken' | 'deferred' | 'refused';
  readonly text: string;
}

interface Session {
  readonly alert: AlertConfig;
  readonly way: MailWay;
  readonly server: URL;
  /** The name of this machine. */
  readonly host: string;
}

/** An error of nodemailer. */
interface Failure extends Error {
  readonly code?: string | undefined;
  readonly response?: string | undefined;
  readonly responseCode?: number | undefined;
  readonly recipient?: string | undefined;
  readonly rejectedErrors?: readonly Failure[] | undefined;
}

export async function bySmtp(mail: Letter, session: Session): Promise<readonly Receipt[]> {
  const connection = new Socket().on('error', () => undefined);
  const deadlineMs = session.alert.timeoutMs;
  try {
    const receipts = await Deadline.in(deadlineMs).race(converse(connection, mail, session), null);
    if (receipts === null) throw new Error(`timed out after ${deadlineMs / 1_000} s`);
    return receipts;
  } catch (error) {
    const failure = error as Failure;
    const receipts =
      failure.rejectedErrors?.map((one) => receiptOf(one)) ??
      mail.to.map((address) => receiptOf(failure, address));
    return receipts.map((one) => ({...one, text: one.text + hintFor(one, mail, session.server)}));
  } finally {
    connection.destroy();
  }
}

async function converse(
  connection: Socket,
  mail: Letter,
  {alert: {passwordFile, caFile, timeoutMs}, way: {starttls}, server, host}: Session,
): Promise<readonly Receipt[]> {
  const user = decodeURIComponent(server.username);
  const password = passwordFile === null ? null : await readSecret(passwordFile);
  if (password?.ok === false) throw new Error(password.fault);
  const ca = await authorities(caFile);
  if (connection.destroyed) throw new Error('the time ran out while the files were read');
  const secure = server.protocol === 'smtps:';
  const place = {
    host: server.hostname.replace(/^\[|\]$/g, ''),
    port: server.port === '' ? (secure ? 465 : 25) : Number(server.port),
  };
  await once(connection.connect(place), 'connect');
  const transport = createTransport({
    ...place,
    connection,
    secure,
    name: greetingName(host, connection.localAddress!),
    // A password is never sent over an unencrypted connection.
    requireTLS: user !== '' || starttls === 'required',
    ignoreTLS: starttls === 'never',
    ...(user === '' ? {} : {auth: {user, pass: password?.text ?? ''}}),
    tls: {ca, rejectUnauthorized: starttls !== 'unverified'},
    greetingTimeout: timeoutMs,
    socketTimeout: timeoutMs,
  });
  const {response: text, accepted, rejectedErrors = []} = await transport.sendMail(mail);
  return [
    ...accepted.map((address): Receipt => ({address, end: 'taken', text})),
    ...rejectedErrors.map((one) => receiptOf(one)),
  ];
}

/** A 5yz is final (RFC 5321, 4.2.1), but not for the login: its password can be corrected. */
function receiptOf(failure: Failure, address = failure.recipient ?? ''): Receipt {
  const {code = '', responseCode = 0, response = ''} = failure;
  if (!['EENVELOPE', 'EMESSAGE'].includes(code) || response === '') {
    return {address, end: 'deferred', text: connectionFault(failure)};
  }
  return {address, end: responseCode >= 500 ? 'refused' : 'deferred', text: response};
}

function hintFor({end, text}: Receipt, {from}: Letter, {protocol, username}: URL): string {
  if (text.includes('certificate') && protocol === 'smtp:' && username === '') {
    return '. To send without this check, set starttls = unverified';
  }
  const lacksDomain = end === 'refused' && !/@.*\./.test(from);
  return lacksDomain ? `. The sender ${from} has no domain: set the key "from"` : '';
}

/**
 * The access code for a witness. `ha witness add` prints it, and `ha witness use` reads it on the
 * cluster's nodes. The code is one line of base64url fields separated by dots. The last field is a
 * checksum, which detects a code that was cut off during copy and paste.
 */

import {createHash} from 'node:crypto';
import {err, ok, type Result} from '../base/common/result.ts';
import type {Certified} from '../base/host/certificates.ts';
import {isAddress, nameFault} from './record.ts';

export interface Grant {
  readonly name: string;
  readonly address: string;
  readonly password: string;
  /** The witness's CA certificate, as PEM. */
  readonly authority: string;
  readonly identity: Certified;
}

const head = 'witness1';
const sumBytes = 6;

const sumOf = (text: string): string =>
  createHash('sha256').update(text).digest().subarray(0, sumBytes).toString('base64url');

const shorten = (pem: string): string =>
  Buffer.from(pem.replaceAll(/-----[^-]*-----|\s/g, ''), 'base64').toString('base64url');

function lengthen(label: string, short: string): string {
  const lines = Buffer.from(short, 'base64url')
    .toString('base64')
    .match(/.{1,64}/g);
  return `-----BEGIN ${label}-----\n${(lines ?? []).join('\n')}\n-----END ${label}-----\n`;
}

export function codeOf({name, address, password, authority, identity}: Grant): string {
  const words = [name, address, password].map((text) => Buffer.from(text).toString('base64url'));
  const pems = [authority, identity.cert, identity.key].map(shorten);
  const body = [head, ...words, ...pems].join('.');
  return `${body}.${sumOf(body)}`;
}

export function readCode(typed: string): Result<Grant, string> {
  // Remove all white space, because a terminal or mail program may have wrapped the long line.
  const text = typed.replaceAll(/\s/g, '');
  const [first, ...parts] = text.split('.');
  if (first !== head) {
    return err(`this is not a code from "ha witness add": such a code begins with ${head}`);
  }
  const sum = parts.pop() ?? '';
  if (parts.length !== 6 || sumOf([first, ...parts].join('.')) !== sum) {
    return err('the code is incomplete or damaged: copy the whole line again');
  }
  const [name = '', address = '', password = ''] = parts
    .slice(0, 3)
    .map((part) => Buffer.from(part, 'base64url').toString('utf8'));
  const [authority = '', cert = '', key = ''] = parts.slice(3);
  if (nameFault(name) !== null || !isAddress(address)) {
    return err('the cluster name or the witness address in this code is not valid');
  }
  return ok({
    name,
    address,
    password,
    authority: lengthen('CERTIFICATE', authority),
    identity: {
      cert: lengthen('CERTIFICATE', cert),
      key: lengthen('PRIVATE KEY', key),
    },
  });
}

/**
 * Returns the credentials file with which a node connects to the witness. It contains the password,
 * the cluster's certificate and private key, and the CA certificate.
 */
export const accessText = ({password, identity, authority}: Grant): string =>
  `${password}\n${identity.cert}${identity.key}${authority}`;

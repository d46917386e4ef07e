/** Asks the port of the witness on this machine, and checks its certificate as a node does. */

import {once} from 'node:events';
import type {IncomingMessage} from 'node:http';
import {get} from 'node:https';
import {text} from 'node:stream/consumers';
import {checkServerIdentity, type TLSSocket} from 'node:tls';
import {field, parsed, textIn} from '../../arbitration/etcd-wire.ts';
import {messageOf} from '../../base/common/result.ts';
import {manager, witnessPort, type WitnessRecord} from '../record.ts';
import {clusterIdentity} from './certificates.ts';
import {textsIn} from './store.ts';
import type {PortFacts} from './survey.ts';

export interface PortAnswer extends PortFacts {
  /** Why no node can use the port, or null. */
  readonly fault: string | null;
  /** Returns the nodes of a cluster whose slots are current. */
  readonly holders: (cluster: string) => readonly string[];
}

const questionMs = 5_000;

export async function askPort(
  {address, authority}: WitnessRecord,
  port = witnessPort,
): Promise<PortAnswer> {
  try {
    const request = get({
      host: '127.0.0.1',
      port,
      agent: false,
      signal: AbortSignal.timeout(questionMs),
      ...clusterIdentity(authority, `${manager}.own`, Date.now()),
      ca: authority.cert,
      // Nothing secret is sent, and the date of an expired certificate is wanted too.
      rejectUnauthorized: false,
      checkServerIdentity: (_host, certificate) => checkServerIdentity(address, certificate),
    });
    // An error after the head of the answer also ends the reading of its text.
    request.on('error', () => null);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const socket = response.socket as TLSSocket;
    const certificateUntilMs = Date.parse(socket.getPeerCertificate().valid_to);
    const body = parsed(await text(response));
    return {
      fault: socket.authorized ? null : String(socket.authorizationError),
      certificateUntilMs,
      version: textIn(body, 'version'),
      holders: (cluster) => textsIn(field(body, 'holders'), cluster),
    };
  } catch (error) {
    const fault = messageOf(error);
    return {fault, certificateUntilMs: null, version: null, holders: () => []};
  }
}

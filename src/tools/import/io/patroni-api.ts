/** Sends requests to the REST API of the Patroni on this node, as `patronictl` would. */

import {once} from 'node:events';
import {request as plainRequest, type IncomingMessage} from 'node:http';
import {request as tlsRequest} from 'node:https';
import {getCACertificates} from 'node:tls';
import {isObject, parseJson} from '../../../base/common/fields.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {addressIn, addressText, isWildcard} from '../patroni/members.ts';
import {isOnAt, textAt, type Tree} from '../patroni/yaml.ts';
import {readText} from './source.ts';

const requestMs = 10_000;
const responseBytesMax = 2 ** 20;

/** Returns the JSON document at `path`. With `patch`, it changes that document instead. */
export async function askPatroni(
  settings: Tree,
  path: string,
  patch?: Tree,
): Promise<Result<Tree, string>> {
  const named = textAt(settings, 'restapi.connect_address') ?? textAt(settings, 'restapi.listen');
  if (named === null) return err('restapi.listen is not set');
  const address = addressIn(named, '8008');
  const host = isWildcard(address.host) ? 'localhost' : address.host;
  const hasTls = textAt(settings, 'restapi.certfile') !== null;
  const url = `${hasTls ? 'https' : 'http'}://${addressText({...address, host})}${path}`;
  try {
    const request = (hasTls ? tlsRequest : plainRequest)(url, {
      agent: false,
      signal: AbortSignal.timeout(requestMs),
      ...(patch && {method: 'PATCH', auth: loginOf(settings)}),
      ...(hasTls && (await tlsOptions(settings))),
    });
    request.on('error', () => undefined).end(patch && JSON.stringify(patch));
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    let body = '';
    for await (const part of response.setEncoding('utf8')) {
      body += part as string;
      if (body.length > responseBytesMax) return err(`${url}: the response is too large`);
    }
    if (response.statusCode !== 200) return err(`${url}: HTTP status ${response.statusCode}`);
    const document = parseJson(body);
    return isObject(document) ? ok(document) : err(`${url}: the response is not JSON`);
  } catch (error) {
    const {code = 'the request has failed'} = error as NodeJS.ErrnoException;
    return err(`${url}: ${code === 'ABORT_ERR' ? 'no response' : code}`);
  }
}

function loginOf(settings: Tree): string | null {
  for (const section of ['ctl', 'restapi']) {
    const user = textAt(settings, `${section}.authentication.username`);
    if (user !== null)
      return `${user}:${textAt(settings, `${section}.authentication.password`) ?? ''}`;
  }
  return textAt(settings, 'restapi.auth');
}

async function tlsOptions(settings: Tree) {
  const contents = async (key: string): Promise<string | undefined> => {
    const path = textAt(settings, key);
    const read = path === null ? null : await readText(path);
    return read?.ok === true ? read.value : undefined;
  };
  const trusted = await Promise.all(
    ['ctl.cacert', 'restapi.cafile', 'restapi.certfile'].map(contents),
  );
  const section = textAt(settings, 'ctl.certfile') === null ? 'restapi' : 'ctl';
  const cert = await contents(`${section}.certfile`);
  const isAsked = /^(?:optional|required)$/.test(textAt(settings, 'restapi.verify_client') ?? '');
  return {
    ca: [...getCACertificates('system'), ...trusted.flatMap((one) => one ?? [])],
    allowPartialTrustChain: true,
    rejectUnauthorized: !isOnAt(settings, 'ctl.insecure'),
    ...(isAsked && {
      cert,
      key: (await contents(`${section}.keyfile`)) ?? cert,
      passphrase: textAt(settings, `${section}.keyfile_password`) ?? undefined,
    }),
  };
}

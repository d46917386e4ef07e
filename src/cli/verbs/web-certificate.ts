/** `ha web certificate` prints the authority of `tls = yes`, replaces it, or adds names to it. */

import {defaultWeb} from '../../config/options/web.ts';
import type {Certified} from '../../base/host/certificates.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {extended, newAuthority, uncovered} from '../../operator/web/io/own-certificate.ts';
import {readAuthority} from '../../operator/web/io/tls-source.ts';
import {authorityFile} from '../../operator/web/io/tls-watch.ts';
import {applyChange} from '../apply/apply-change.ts';
import {say} from '../apply/edits.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {usableConfig} from '../config/usable-config.ts';

export async function webCertificate(invocation: Invocation): Promise<number> {
  const {world, command, paths} = invocation;
  const [, action] = invocation.operands;
  if (action !== undefined && action !== 'new' && action !== 'extend') {
    return misuse(world, command, `expected new, extend or no argument, found "${action}"`);
  }
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const {name: cluster, nodes, web} = loaded.config;
  const names = [...(web?.values() ?? [defaultWeb(nodes)])].flatMap((one) => one.names);
  if (action === 'new') {
    const warning =
      'Clients that trust the current certificate authority will reject the HTTP port of ' +
      'every node.';
    return store(invocation, newAuthority(cluster, names), {what: 'replace', warning});
  }
  const authority = await readAuthority({conf: paths.conf, cluster}, names);
  const tell = (text: string): void => world.stderr.write(`ha: ${printable(text)}\n`);
  if (!authority.ok) {
    tell(authority.error);
    return exitCodes.configuration;
  }
  const whole = extended(authority.value, names);
  const missing = uncovered(authority.value, names).join(', ');
  if (action === 'extend') {
    const warning =
      `Clients that have not fetched "ha web certificate" since ${missing} was added will ` +
      'reject the nodes with that name.';
    if (missing !== '') return store(invocation, whole, {what: 'extend', warning});
    say(invocation, 'The certificate authority already covers all names.');
    return exitCodes.done;
  }
  world.stdout.write(whole.cert);
  if (missing !== '') {
    tell(
      `this certificate adds the names ${missing}. Distribute it to all clients, then run: ` +
        'ha web certificate extend',
    );
  } else if (!authority.value.isStored && world.stderr.isTerminal) {
    tell(
      'this certificate authority changes whenever the cluster key does. To create a ' +
        'permanent one, run: ha web certificate new',
    );
  }
  return exitCodes.done;
}

async function store(
  invocation: Invocation,
  {cert, key}: Certified,
  {what, warning}: {readonly what: string; readonly warning: string},
): Promise<number> {
  const write = new Map([[authorityFile, {text: `${cert}${key}`, mode: 0o600}]]);
  const exit =
    (await confirm(invocation, {flag: 'yes', warning})) ??
    (await applyChange(invocation, {
      what: `${what} the certificate authority of the HTTP port`,
      write,
    }));
  if (exit === exitCodes.done)
    say(
      invocation,
      'Clients must trust the certificate that this command prints: ha web certificate',
    );
  return exit;
}

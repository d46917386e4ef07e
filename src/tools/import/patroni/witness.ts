/** Converts Patroni's etcd settings to the section `[arbitrator#1]`. */

import type {Key, PlannedSection} from '../plan.ts';
import {changed, missing, type ImportNote} from '../types.ts';
import {addressIn, addressText} from './members.ts';
import {listAt, textAt, treeAt, valueAt, type Tree} from './yaml.ts';

export const etcdPasswordFile = 'etcd.password';
const otherStores = ['consul', 'zookeeper', 'exhibitor', 'kubernetes', 'raft'];
const remedy =
  'Until you set up a witness or fencing (docs/choose-a-proof.md), the database does not fail ' +
  'over automatically when a node fails.';

export interface Witness {
  readonly section: PlannedSection | null;
  readonly password: string | null;
  readonly notes: readonly ImportNote[];
}

/** `conf` is our configuration directory. */
export function witnessOf(settings: Tree, conf: string): Witness {
  const none = (text: string): Witness => ({
    section: null,
    password: null,
    notes: [missing(`${text} ${remedy}`)],
  });
  const kind = ['etcd3', 'etcd'].find((name) => valueAt(settings, name) !== undefined);
  if (kind === undefined) {
    const other = otherStores.find((name) => valueAt(settings, name) !== undefined);
    return none(`${other ?? 'DCS'}: ha can use only etcd as its witness.`);
  }
  const etcd = treeAt(settings, kind);
  const urls = urlsOf(etcd);
  if (urls.length === 0) {
    const key = textAt(etcd, 'srv') === null ? 'hosts' : 'srv';
    return none(`${kind}.${key}: ha needs the addresses of the etcd members in [arbitrator#1].`);
  }
  const user = textAt(etcd, 'username') ?? (urls[0]!.username || null);
  const password = user && (textAt(etcd, 'password') ?? urls[0]!.password);
  // The role of Patroni's user is usually limited to its namespace, or to its cluster's keys.
  const path = [
    textAt(settings, 'namespace') ?? 'service',
    `${textAt(settings, 'scope')}.understudy`,
  ];
  const prefix = `/${path.join('/')}`.replaceAll(/\/+/g, '/');
  const optional = (key: string, value: string | null): readonly Key[] =>
    value ? [[key, value]] : [];
  const keys: readonly Key[] = [
    ['type', 'etcd'],
    ['endpoints', urls.map(({protocol, host}) => `${protocol}//${host}`).join(' ')],
    ...optional('prefix', user && prefix),
    ...optional('ca_file', textAt(etcd, 'cacert')),
    ...optional('cert_file', textAt(etcd, 'cert')),
    ...optional('key_file', textAt(etcd, 'key') ?? textAt(etcd, 'cert')),
    ...optional('user', user),
    ...optional('password_file', user && `${conf}/${etcdPasswordFile}`),
  ];
  const texts = [
    kind === 'etcd' &&
      "etcd: Patroni uses etcd's v2 API, but ha needs the v3 API of etcd 3.4 or later.",
    user !== null &&
      `${kind}.username: the role of this etcd user must permit reads and writes under ${prefix}/.`,
    urls.length === 1 &&
      `${kind}: ha does not discover the other members of etcd, so add their URLs to "endpoints".`,
    textAt(etcd, 'cert') !== null &&
      `${kind}.cert: ha uses Patroni's certificate and key, so keep these files, at the ` +
        'same paths on all nodes. The key must have mode 0600. If "ha check" advises to give ' +
        'the files to root, wait until you no longer need Patroni, which has to read them.',
  ];
  const notes = texts.flatMap((text) => (text === false ? [] : changed(text)));
  return {section: {name: 'arbitrator#1', keys, comment: "Patroni's etcd."}, password, notes};
}

function urlsOf(etcd: Tree): readonly URL[] {
  const protocol = textAt(etcd, 'protocol') ?? 'http';
  const port = textAt(etcd, 'port') ?? '2379';
  const key = ['proxy', 'url', 'hosts', 'host'].find((one) => listAt(etcd, one).length > 0);
  return (key === undefined ? [] : listAt(etcd, key)).flatMap(
    (one) =>
      URL.parse(one.includes('://') ? one : `${protocol}://${addressText(addressIn(one, port))}`) ??
      [],
  );
}

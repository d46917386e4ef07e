/** Applies the `PATRONI_*` environment variables, which override Patroni's configuration files. */

import {merged, type Tree} from './yaml.ts';

const stores = 'ETCD3|ETCD|CONSUL|ZOOKEEPER|EXHIBITOR|KUBERNETES|RAFT';

/** Each rule maps the rest of a variable's name to the path of a setting. */
const rules: readonly (readonly [RegExp, string])[] = [
  [/^(NAME|NAMESPACE|SCOPE)$/, '$1'],
  [/^(RESTAPI|CTL)_(USERNAME|PASSWORD)$/, '$1.authentication.$2'],
  [/^(SUPERUSER|REPLICATION|REWIND)_(\w+)$/, 'postgresql.authentication.$1.$2'],
  [new RegExp(`^(RESTAPI|CTL|POSTGRESQL|LOG|CITUS|${stores})_(\\w+)$`), '$1.$2'],
];

export interface Overridden {
  readonly settings: Tree;
  /** The names of the variables that were applied. Their values may be passwords. */
  readonly applied: readonly string[];
  /** The names of the variables that stand for no setting which the import reads. */
  readonly ignored: readonly string[];
}

/** `variables` has the form `NAME=VALUE`. Of two with the same name, the last one counts. */
export function withEnvironment(files: Tree, variables: readonly string[]): Overridden {
  let settings = files;
  const [applied, ignored] = [new Set<string>(), new Set<string>()];
  for (const variable of variables) {
    const [, name = '', value = ''] = /^PATRONI_(\w+)=(.+)/s.exec(variable) ?? [];
    if (name === '' || name === 'CONFIGURATION') continue;
    const rule = rules.find(([pattern]) => pattern.test(name));
    (rule === undefined ? ignored : applied).add(`PATRONI_${name}`);
    if (rule === undefined) continue;
    const path = name.replace(rule[0], rule[1]).toLowerCase().split('.');
    // A list of hosts may be written like a YAML list, with brackets and quotes.
    const leaf = name.endsWith('_HOSTS')
      ? value.replaceAll(/^\[(?![\da-f:]+\])|\]$|['"]/g, '')
      : value;
    const patch = path.reduceRight<unknown>((inner, key) => ({[key]: inner}), leaf);
    settings = merged(settings, patch as Tree);
  }
  return {settings, applied: [...applied], ignored: [...ignored]};
}

/** Reads the assignments in a file that a systemd unit names with `EnvironmentFile=`. */
export function variablesIn(text: string): readonly string[] {
  return text.split(/\r\n?|\n/).flatMap((line) => {
    const [, name, value = ''] = /^\s*(\w+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    return name === undefined ? [] : `${name}=${value.replace(/^(["'])(.*)\1$/, '$2')}`;
  });
}

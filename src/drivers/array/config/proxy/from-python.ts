/**
 * Converts `config.py` of OpenSVC's proxy for HP 3PAR to `array-proxy.ini`, the configuration of
 * `ha proxy`.
 */

import {err, ok, type Result} from '../../../../base/common/result.ts';
import {readProxyFile, type ProxyRule} from './proxy-file.ts';
import {readPython, type PythonValue} from './python-data.ts';

type Values = ReadonlyMap<string, PythonValue>;

const paths = {
  ssl_crt: 'certificate',
  ssl_key: 'key',
  access_log: 'access_log',
  error_log: 'error_log',
} as const;

/**
 * Returns the text of `array-proxy.ini`. If the conversion fails, returns one error message for
 * each problem.
 */
export function fromPython(source: string, file: string): Result<string, readonly string[]> {
  const read = readPython(source);
  if (!read.ok) return err([`${file}:${read.error.line}: ${read.error.message}`]);
  const faults: string[] = [];
  const values = read.value;
  const known = ['cli', 'pwf', 'creds', ...Object.keys(paths)];
  for (const name of [...values.keys()].filter((one) => !known.includes(one))) {
    faults.push(`${file}: ${name} is unknown: remove it`);
  }
  const rules = rulesIn(values, file, faults);
  const lines = [...topLines(values, file, faults), ...arrayLines(values, file, faults)];
  if (faults.length > 0) return err(faults);
  const text = [...lines, ...ruleLines(rules)].join('\n');
  // Verify that the new file allows exactly the same commands as the old one: parse the generated
  // text as the proxy would, and compare the rules.
  const {config, findings} = readProxyFile(text);
  if (config === null) return err(findings.map(({message}) => `${file}: ${message}`));
  const isSame = sorted(config.rules) === sorted(rules);
  return isSame ? ok(text) : err([`${file}: a name or a command in creds has invalid characters`]);
}

function topLines(values: Values, file: string, faults: string[]): readonly string[] {
  const lines = Object.entries(paths).map(([theirs, ours]) => {
    return `${ours} = ${textIn(values, theirs, {file, faults})}`;
  });
  return [
    '[proxy]',
    ...lines,
    '# After it starts, the proxy runs as the user below. That user must be able to read the ' +
      'files named in this configuration.',
    'user = arrayproxy',
    '',
  ];
}

function textIn(
  values: Values,
  name: string,
  {file, faults}: {readonly file: string; readonly faults: string[]},
): string {
  const value = values.get(name);
  if (typeof value === 'string') return value;
  faults.push(`${file}: ${name} ${value === undefined ? 'is missing' : 'must be a string'}`);
  return '';
}

function arrayLines(values: Values, file: string, faults: string[]): readonly string[] {
  const cli = textIn(values, 'cli', {file, faults});
  return pairsIn(values, 'pwf', {file, faults}).flatMap(([name, path]) => {
    if (typeof name === 'string' && typeof path === 'string') {
      const head = [`[array#${name}]`, 'type = hp3par', 'method = cli'];
      return [...head, `cli = ${cli}`, `pwf = ${path}`, ''];
    }
    faults.push(`${file}: each entry of pwf must have the form "ARRAY": "FILE"`);
    return [];
  });
}

function pairsIn(
  values: Values,
  name: string,
  {file, faults}: {readonly file: string; readonly faults: string[]},
): readonly (readonly [PythonValue, PythonValue])[] {
  const value = values.get(name);
  if (typeof value === 'object' && value !== null && 'pairs' in value) return value.pairs;
  faults.push(`${file}: ${name} is missing or is not a dictionary`);
  return [];
}

const areTexts = (value: PythonValue): value is readonly string[] =>
  Array.isArray(value) && value.every((one) => typeof one === 'string');

function rulesIn(values: Values, file: string, faults: string[]): readonly ProxyRule[] {
  const rules = pairsIn(values, 'creds', {file, faults}).flatMap(([key, commands]) => {
    if (areTexts(key) && key.length === 3 && areTexts(commands)) {
      const [service, uuid, array] = key as readonly [string, string, string];
      return [{service, uuid, array, commands}];
    }
    faults.push(
      `${file}: each entry of creds must have the form (SERVICE, UUID, ARRAY): [COMMANDS]`,
    );
    return [];
  });
  // If a key appears twice, the last one wins, as in Python.
  return [...new Map(rules.map((one) => [JSON.stringify(triple(one)), one])).values()];
}

const triple = ({service, uuid, array}: ProxyRule): readonly string[] => [service, uuid, array];

/**
 * Returns the sections `[allow#N]`. Nodes with the same permissions share a section, because the
 * number of sections is limited.
 */
function ruleLines(rules: readonly ProxyRule[]): readonly string[] {
  const groups = Map.groupBy(rules, ({service, array, commands}) =>
    JSON.stringify([service, array, commands]),
  );
  return [...groups.values()].flatMap((group, index) => {
    const {service, array, commands} = group[0]!;
    return [
      `[allow#${index + 1}]`,
      `service = ${service}`,
      `uuid = ${group.map(({uuid}) => uuid).join(' ')}`,
      `array = ${array}`,
      `commands = ${commands.join('\n  | ')}`,
      '',
    ];
  });
}

function sorted(rules: readonly ProxyRule[]): string {
  return rules
    .map(({service, uuid, array, commands}) => JSON.stringify([service, uuid, array, commands]))
    .toSorted()
    .join();
}

/** Finds and reads Patroni's local configuration, with the overrides from its environment. */

import {stat} from 'node:fs/promises';
import {join} from 'node:path';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {namesIn, realPath, textOf} from '../../../base/host/local-files.ts';
import {ask} from '../../../base/host/query.ts';
import {system} from '../../../base/os/system.ts';
import {
  managerCommand,
  managerUnits,
  showUnits,
} from '../../../drivers/app/postgresql/rules/former-manager.ts';
import type {ManagerCommand} from '../../../drivers/app/postgresql/rules/former-manager.ts';
import {variablesIn, withEnvironment} from '../patroni/environment.ts';
import {merged, readYaml, type Tree} from '../patroni/yaml.ts';
import {changed, missing, type ImportNote} from '../types.ts';
import {readText} from './source.ts';

const usualPlaces = ['/etc/patroni/config.yml', '/etc/patroni/patroni.yml', '/etc/patroni.yml'];

export interface LocalSettings {
  /** Where the settings come from. */
  readonly path: string;
  readonly settings: Tree;
  readonly notes: readonly ImportNote[];
}

/** How Patroni is started on this node. */
interface Start {
  /** Its configuration file or directory, or null if it names none by an absolute path. */
  readonly path: string | null;
  readonly variables: readonly string[];
  /** Where the variables were found. */
  readonly origin: string;
}

const pathIn = ({words}: ManagerCommand): string | null =>
  words.find((one) => one.startsWith('/')) ?? null;
const exists = async (path: string): Promise<boolean> =>
  (await stat(path).catch(() => null)) !== null;

async function runningStarts(): Promise<readonly Start[]> {
  const starts = new Map<string | null, Start>();
  for (const {pid, commandLine} of await system.processes.commandLines()) {
    const command = managerCommand(commandLine);
    if (command?.name !== 'patroni') continue;
    const facts = await system.processes.factsOf(pid);
    if (facts === null) continue;
    const variables = system.processes.atOnce.variablesOf({...facts, variables: []});
    const path = pathIn(command);
    starts.set(path, {path, variables, origin: 'the running Patroni'});
  }
  return [...starts.values()];
}

async function unitStarts(): Promise<readonly Start[]> {
  const starts: Start[] = [];
  for (const unit of managerUnits((await ask(['systemctl', ...showUnits])) ?? '')) {
    if (unit.command?.name !== 'patroni') continue;
    const path = pathIn(unit.command);
    if (path !== null && !(await exists(path))) continue;
    const texts = await Promise.all(unit.environmentFiles.map(textOf));
    const variables = [...unit.variables, ...texts.flatMap((text) => variablesIn(text ?? ''))];
    starts.push({path, variables, origin: unit.name});
  }
  return starts;
}

/** Prefers the running Patroni, then its unit, and then the environment of this command. */
async function findStart(
  given: string | null,
  own: readonly string[],
): Promise<Result<Start, string>> {
  const wanted = given && (await realPath(given));
  for (const find of [runningStarts, unitStarts]) {
    const found: Start[] = [];
    for (const one of await find())
      if (wanted === null || one.path === null || (await realPath(one.path)) === wanted)
        found.push(one);
    if (found.length > 1 && given === null)
      return err(
        `this node has several Patroni configurations: ${found.map(({path}) => path).join(' ')}\n` +
          'Name one of them: ha import patroni PATH',
      );
    const start = found.find(({path}) => path !== null) ?? found[0];
    if (start !== undefined) return ok({...start, path: given ?? start.path});
  }
  const present = await Promise.all(usualPlaces.map(exists));
  return ok({
    path: given ?? usualPlaces[present.indexOf(true)] ?? null,
    variables: own,
    origin: 'this shell',
  });
}

/** Reads one file, or all YAML files of a directory in alphabetical order. */
async function readFiles(path: string): Promise<Result<Tree, string>> {
  const names = (await namesIn(path)).filter((name) => /\.ya?ml$/.test(name)).sort();
  let settings: Tree = {};
  for (const file of names.length === 0 ? [path] : names.map((name) => join(path, name))) {
    const text = await readText(file);
    const tree = text.ok ? readYaml(file, text.value) : err(`cannot read ${file}: ${text.error}`);
    if (!tree.ok) return tree;
    settings = merged(settings, tree.value);
  }
  return ok(settings);
}

/** `given` is the path on the command line. */
export async function readLocalSettings(
  given: string | null,
): Promise<Result<LocalSettings, string>> {
  const own = Object.entries(process.env).map(([name, value]) => `${name}=${value}`);
  const start = await findStart(given, own);
  if (!start.ok) return start;
  const {path, variables, origin} = start.value;
  const inline = 'PATRONI_CONFIGURATION';
  const text = variables.findLast((one) => one.startsWith(`${inline}=`))?.slice(inline.length + 1);
  const files = path === null ? readYaml(inline, text ?? '') : await readFiles(path);
  if (!files.ok) return files;
  const {settings, applied, ignored} = withEnvironment(files.value, variables);
  if (path === null && Object.keys(settings).length === 0)
    return err(
      "Patroni's configuration was not found\n" +
        'Run this command again, with the file or directory after the word patroni.',
    );
  const unused = withEnvironment({}, own).applied.filter((name) => !applied.includes(name));
  const note = (names: readonly string[], make: typeof changed, what: string) =>
    names.length === 0 ? [] : [make(`${names.join(', ')}: ${what}`)];
  const notes = [
    ...note(
      applied,
      changed,
      `these variables of ${origin} override Patroni's files, so the import has used ` +
        'their values. ha itself does not read them.',
    ),
    ...note(
      unused,
      changed,
      `these variables are set in this shell but not for ${origin}, so the import has ` +
        'ignored them.',
    ),
    ...note(ignored, missing, `these variables of ${origin} are not converted.`),
  ];
  return ok({path: path ?? `the environment of ${origin}`, settings, notes});
}

/** The edits that rename or remove a service, together with what other files say about it. */

import {isName} from '../../base/common/ids.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {rootNames} from './bundle.ts';
import type {ConfigFiles} from '../config-files.ts';
import {quote} from '../findings/findings.ts';
import {unknownHost} from '../unknown-host.ts';
import type {IniEntry, IniSection} from '../read/ini.ts';
import {parseConfig} from '../parse.ts';
import {renamesBetween} from '../service/renames.ts';
import {changedTexts, eachWord, rewriteFields, rewriteIni} from './rewrite-ini.ts';
import {sectionsOf, wordsOf} from './rewrite-ini.ts';
import {serviceOfFile, clusterFile} from '../service/service-names.ts';
import type {ClusterConfig} from '../types.ts';

/** Why an edit is not made, and what to do instead. */
export interface Refusal {
  readonly message: string;
  readonly hint: string;
}

/** A configuration without errors, and the files that it was read from. */
export interface Configured {
  readonly files: ConfigFiles;
  readonly config: ClusterConfig;
}

export interface Renaming {
  readonly from: string;
  readonly to: string;
}

/** The keys of `[DEFAULT]` that name services without which this one does not run. */
const needKeys = ['parents', 'hard_affinity'];
const relationKeys = [
  ...needKeys,
  'soft_parents',
  'children',
  'hard_anti_affinity',
  'soft_affinity',
  'soft_anti_affinity',
];

const isIni = (file: string): boolean => file === clusterFile || serviceOfFile(file) !== null;
/** A word of `parents` can be `NAME@NODE`, and one of an affinity `NAME:standby`. */
const serviceIn = (word: string): string => word.split(/[@:]/)[0]!;

function listsServices(file: string, {key}: IniEntry, {name}: IniSection): boolean {
  return file === clusterFile
    ? name.startsWith('alert#') && key === 'services'
    : name === 'DEFAULT' && relationKeys.includes(key);
}

/** Finds the folder `SERVICE.d` in a path. The first group is the text before its name. */
function folderPattern(directory: string, service: string): RegExp {
  const plain = (text: string): string => text.replaceAll(/[^\w/]/g, '\\$&');
  const above = `(?<![\\w./-])(?:${plain(directory)}|\\{etc\\})/`;
  return new RegExp(`(${above})${plain(service)}\\.d(?![\\w.-])`, 'g');
}

/**
 * Returns the new text of each file that changes, by the name that the file has after the rename.
 * The caller moves the files of the service.
 */
export function renameService(
  {files, config}: Configured,
  names: Renaming,
): Result<ReadonlyMap<string, string>, Refusal> {
  const {from, to} = names;
  if (!isName(to) || serviceOfFile(`${to}.conf`) === null) {
    const hint = 'Use letters, digits, ".", "_" and "-". cluster, node and auth are reserved.';
    return err({message: `${quote(to)} is not a valid name for a service`, hint});
  }
  if (config.services.some(({name}) => name === to)) {
    return err({message: `a service called ${to} already exists`, hint: 'Choose another name.'});
  }
  const moved = (file: string): string =>
    rootNames(from).includes(file.split('/')[0]!) ? to + file.slice(from.length) : file;
  const texts = new Map([...files.texts].map(([file, text]) => [moved(file), text]));
  const folder = folderPattern(files.directory, from);
  const inPaths = (part: string): string =>
    part.replaceAll(folder, (_, above: string) => `${above}${to}.d`);
  const inList = eachWord((word) =>
    serviceIn(word) === from ? to + word.slice(from.length) : word,
  );
  const changed = changedTexts(texts, (file, text) => {
    if (file === 'services') {
      return rewriteFields(text, ([name = '', ...rest]) => [
        name === from ? to : name,
        ...rest.map(inPaths),
      ]);
    }
    if (!isIni(file)) return text;
    return rewriteIni(text, {
      section: (name) => (name === `service#${from}` ? `service#${to}` : name),
      entry: (entry, section) => (listsServices(file, entry, section) ? inList : {value: inPaths}),
    });
  });
  const after = new Map([...texts, ...changed]);
  const refusal = obstacleOf(files, after, names);
  return refusal === null ? ok(changed) : err(refusal);
}

/** Finds out whether the daemons would take the new service for the old one, and safely so. */
function obstacleOf(
  files: ConfigFiles,
  after: ReadonlyMap<string, string>,
  {from, to}: Renaming,
): Refusal | null {
  // The renamed scripts do not exist yet, so both are read without a look at this host.
  const facts = unknownHost(files.facts.nodeName);
  const [old, next] = [files.texts, after].map((texts) => parseConfig({...files, texts, facts}));
  const error = next!.findings.find(({severity}) => severity === 'error');
  if (old!.config === null || next!.config === null) {
    return {message: `${error?.file}: ${error?.message}`, hint: error?.hint ?? ''};
  }
  const [found] = renamesBetween(old!.config, next!.config);
  const message =
    found === undefined ? `${to} would not have the same resources as ${from}` : found.obstacles[0];
  if (message === undefined) return null;
  return {message, hint: `Correct that, or stop ${from} and rename its files by hand.`};
}

/**
 * Returns the new text of each other file that names the service. The caller removes the files of
 * the service. Refused if another service needs this one.
 */
export function removeService(
  files: ConfigFiles,
  service: string,
): Result<ReadonlyMap<string, string>, Refusal> {
  const need = needOf(files, service);
  if (need !== null) return err(need);
  const others = [...files.texts].filter(([file]) => !rootNames(service).includes(file));
  const isOther = (word: string): boolean => serviceIn(word) !== service;
  const changed = changedTexts(new Map(others), (file, text) => {
    if (file === 'services') {
      return rewriteFields(text, (fields) => (fields[0] === service ? null : fields));
    }
    if (!isIni(file)) return text;
    return rewriteIni(text, {
      section: (name) => (name === `service#${service}` ? null : name),
      entry(entry, section) {
        if (!listsServices(file, entry, section) || wordsOf(entry).every(isOther)) return {};
        if (!wordsOf(entry).some(isOther)) return null;
        return eachWord((word) => (isOther(word) ? word : null));
      },
    });
  });
  return ok(changed);
}

/** Finds a key that can not simply lose the service, because others would run differently. */
function needOf({texts, directory}: ConfigFiles, service: string): Refusal | null {
  const folder = folderPattern(directory, service);
  for (const [file, text] of [...texts].filter(([name]) => isIni(name))) {
    const isOwn = serviceOfFile(file) === service;
    const entries = sectionsOf(text).flatMap((section) =>
      section.entries.map((entry) => ({entry, isList: listsServices(file, entry, section)})),
    );
    for (const {entry, isList} of entries) {
      const {key, line, raw} = entry;
      const words = isList ? wordsOf(entry).map(serviceIn) : [];
      const refusal = (what: string): Refusal => ({
        message: `${file}:${line}: ${what}`,
        hint: `Change or remove the key "${key}" there, then repeat this command.`,
      });
      if (isOwn && key === 'children' && words.length > 0) {
        return refusal(`${words.join(' and ')} cannot start without ${service}`);
      }
      if (isOwn) continue;
      if (needKeys.includes(key) && words.includes(service)) {
        return refusal(`${serviceOfFile(file)} cannot start without ${service}`);
      }
      if (key === 'services' && words.join() === service) {
        return refusal(`this alert is only for ${service}`);
      }
      if (raw.search(folder) >= 0) return refusal(`this key names a file in ${service}.d`);
    }
  }
  return null;
}

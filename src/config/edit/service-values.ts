/**
 * The values of a service file as they apply to one node, for `ha config get` and `print --eval`.
 */

import type {ConfigFiles} from '../config-files.ts';
import {draftCluster, readHead} from '../draft.ts';
import {newFindings} from '../findings/new-findings.ts';
import {silent} from '../findings/findings.ts';
import {readIni, unquote, type IniEntry} from '../read/ini.ts';
import type {KeyPath} from './ini.ts';
import type {LanguageFailure} from '../language/language.ts';
import {inForce, scopesOn} from '../language/members.ts';
import type {Finding} from '../findings/place.ts';
import {readServiceText, type ServiceText} from '../service/service-language.ts';
import {serviceFileName} from '../service/service-names.ts';
import type {ConfigOutcome} from '../outcome.ts';

export interface EvaluatedKey {
  readonly key: string;
  readonly value: string;
  /**
   * Why the value can not be evaluated. `value` is then the text as written in the file. Null if
   * there is no error.
   */
  readonly failure: LanguageFailure | null;
}

export interface EvaluatedSection {
  readonly name: string;
  readonly keys: readonly EvaluatedKey[];
}

/** All keys that apply to `node`, by section, in the order of the file. */
export function evaluateService(
  files: ConfigFiles,
  service: string,
  node: string,
): readonly EvaluatedSection[] {
  const text = serviceText(files, service);
  return text.document.sections.map(({name, entries}) => {
    const keys = [...new Set(entries.map(({key}) => key))];
    return {
      name,
      keys: keys.flatMap(
        (key) => evaluatedKey(text, {section: name, key, scope: null}, node) ?? [],
      ),
    };
  });
}

/**
 * The value of one key for `node`, from its section or from [DEFAULT]. Null if neither has the key.
 */
export function evaluateKey(
  files: ConfigFiles,
  service: string,
  {path, node}: {readonly path: KeyPath; readonly node: string},
): EvaluatedKey | null {
  const text = serviceText(files, service);
  return evaluatedKey(text, path, node) ?? evaluatedKey(text, path, node, 'DEFAULT');
}

/**
 * A key of a service file can have a different value on each node. Returns the nodes for which
 * the keys of `service` can be evaluated: all cluster nodes and the nodes that the service names.
 */
export function readers(files: ConfigFiles, service: string): readonly string[] {
  const {nodes, drpnodes, encapnodes} = serviceText(files, service).language.members;
  const cluster = draftCluster(files, silent).config.nodes;
  return [...new Set([...cluster, ...nodes, ...drpnodes, ...encapnodes])];
}

function serviceText(files: ConfigFiles, service: string): ServiceText {
  const {cluster, clusterNodes, clusterValues} = readHead(files, silent).list;
  const file = serviceFileName(files, service) ?? '';
  const around = {service, cluster, clusterNodes, clusterValues, directory: files.directory};
  return readServiceText(readIni(file, files.texts.get(file) ?? '', silent), around, silent);
}

function evaluatedKey(
  {document, language}: ServiceText,
  {section, key, scope}: KeyPath,
  node: string,
  place = section,
): EvaluatedKey | null {
  const entries = document.sections.find(({name}) => name === place)?.entries ?? [];
  const own = entries.filter((entry) => entry.key === key);
  const scopes = scope === null ? scopesOn(node, language.members) : [scope.toLowerCase()];
  const entry: IniEntry | undefined = inForce(own, scopes);
  if (entry === undefined) return null;
  const value = language.evaluate(entry, {section, node});
  return value.ok
    ? {key, value: unquote(value.value), failure: null}
    : {key, value: unquote(entry.raw), failure: value.error};
}

/**
 * Returns the errors that a change to the configuration introduces. If there are any, the change is
 * refused.
 */
export function newErrors(before: ConfigOutcome, after: ConfigOutcome): readonly Finding[] {
  return newFindings(before, after).filter(({severity}) => severity === 'error');
}

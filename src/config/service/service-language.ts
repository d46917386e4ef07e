/**
 * Prepares a service file for reading: replaces outdated names by current ones, and reads the node
 * lists. References and scopes such as `@drpnodes` need these lists.
 */

import type {Report} from '../findings/findings.ts';
import {unquote, type IniDocument, type IniEntry, type IniSection} from '../read/ini.ts';
import {canonicalKey, withNewNames} from '../language/aliases.ts';
import {Language} from '../language/language.ts';
import {inForce, nobody, type Members} from '../language/members.ts';
import type {Surroundings} from '../language/names.ts';
import {withNodeLists} from '../language/node-lists.ts';
import {mayRefer} from '../language/template.ts';
import {nearest} from '../read/nearest.ts';

export interface ServiceText {
  readonly document: IniDocument;
  /** The section [DEFAULT]. Null if the file has none. */
  readonly defaults: IniSection | null;
  readonly language: Language;
}

export function readServiceText(
  written: IniDocument,
  around: Surroundings,
  report: Report,
): ServiceText {
  const renamed = withoutIdlePlacement(withNewNames(withDefaults(written), report), report);
  const plain = withAllNodes(withNodes(renamed, around, report), around.clusterNodes);
  const options = {document: plain, around, keyOf: canonicalKey};
  const first = new Language({...options, members: nobody});
  const members = membersOf(defaultsOf(plain), first);
  const document = withNodeLists(plain, members, (entry, section) => {
    const text = first.evaluate(entry, {section, node: null});
    return text.ok ? unquote(text.value) : null;
  });
  const defaults = defaultsOf(document);
  const language = new Language({...options, document, members});
  reportCircles(document, language, report);
  reportIdleEncapnodes(document, report);
  reportSvcmgr(document, report);
  return {document, defaults, language};
}

function defaultsOf({sections}: IniDocument): IniSection | null {
  return sections.find(({name}) => name === 'DEFAULT') ?? null;
}

/**
 * Renames a section such as `[default]` or `[Default]` to `[DEFAULT]`. Changes nothing if several
 * sections have this name, in any mix of upper and lower case.
 */
function withDefaults(document: IniDocument): IniDocument {
  const found = document.sections.filter(({name}) => name.toUpperCase() === 'DEFAULT');
  if (found.length !== 1) return document;
  const sections = document.sections.map((section) =>
    section === found[0] ? {...section, name: 'DEFAULT'} : section,
  );
  return {...document, sections};
}

/**
 * If the file has no key `nodes`, adds one with all cluster nodes, as OpenSVC does. Adds nothing if
 * the file seems to have a misspelt `nodes` or `[DEFAULT]`.
 */
function withNodes(
  document: IniDocument,
  {clusterNodes, service}: Surroundings,
  report: Report,
): IniDocument {
  const defaults = defaultsOf(document);
  const place = {file: document.file, line: defaults?.line ?? 0};
  const keys = defaults?.entries.map(({key}) => key) ?? [];
  const isHidden =
    keys.some((key) => nearest(key, ['nodes']) !== null) ||
    (defaults === null && document.sections.some(({name}) => nearest(name, ['DEFAULT']) !== null));
  if (isHidden || clusterNodes.length === 0 || document.sections.length === 0) return document;
  const names = clusterNodes.join(' ');
  const message = `${service} has no key "nodes", so it may run on every node: ${names}`;
  report('HA_CONF_ALL_NODES', place, message, `Write nodes = ${names} in [DEFAULT].`);
  const entry = {...place, key: 'nodes', scope: null, raw: names};
  const section = {...place, name: 'DEFAULT', entries: [...(defaults?.entries ?? []), entry]};
  const others = document.sections.filter((one) => one !== defaults);
  return {...document, sections: [section, ...others]};
}

/**
 * Removes `placement = none` if the service also has `orchestrate = no`. The key is then redundant:
 * in OpenSVC, both settings mean that the service is never started automatically.
 */
function withoutIdlePlacement(document: IniDocument, report: Report): IniDocument {
  const defaults = defaultsOf(document);
  const find = (key: string, word: string): IniEntry | undefined =>
    defaults?.entries.find((one) => one.key === key && one.scope === null && one.raw === word);
  const placement = find('placement', 'none');
  if (placement === undefined || find('orchestrate', 'no') === undefined) return document;
  const message = 'placement = none has no effect, because the service has orchestrate = no';
  report('HA_CONF_NOT_USED', placement, message);
  const sections = document.sections.map((section) => ({
    ...section,
    entries: section.entries.filter((entry) => entry !== placement),
  }));
  return {...document, sections};
}

/** Replaces `nodes = *` by all nodes of the cluster, and `nodes = a,b` by `nodes = a b`. */
function withAllNodes(document: IniDocument, clusterNodes: readonly string[]): IniDocument {
  const listed = (entry: IniEntry): IniEntry => {
    if (entry.key !== 'nodes') return entry;
    const text = unquote(entry.raw);
    if (text === '*') return {...entry, raw: clusterNodes.join(' ')};
    return /^[\w.-]+(?:, ?[\w.-]+)+$/.test(text)
      ? {...entry, raw: text.replaceAll(',', ' ')}
      : entry;
  };
  const sections = document.sections.map((section) =>
    section.name === 'DEFAULT' ? {...section, entries: section.entries.map(listed)} : section,
  );
  return {...document, sections};
}

/**
 * Evaluates the lists of nodes in [DEFAULT]. A list with an error is returned as empty. The error
 * is reported later, when the keys of [DEFAULT] are read.
 */
function membersOf(defaults: IniSection | null, language: Language): Members {
  const list = (key: string): readonly string[] => {
    const entries = defaults?.entries.filter((entry) => entry.key === key) ?? [];
    const entry = inForce(entries, []);
    if (entry === undefined) return [];
    const text = language.evaluate(entry, {section: 'DEFAULT', node: null});
    return text.ok
      ? unquote(text.value)
          .split(/\s+/)
          .filter((name) => name !== '')
      : [];
  };
  const nodes = list('nodes');
  const drpnodes = [...new Set([...list('drpnode'), ...list('drpnodes')])];
  return {
    nodes,
    drpnodes,
    encapnodes: list('encapnodes'),
    flexPrimary: list('flex_primary')[0] ?? nodes[0] ?? null,
    drpFlexPrimary: list('drp_flex_primary')[0] ?? drpnodes[0] ?? null,
  };
}

/**
 * Reports the key `encapnodes` if it has no effect on this file. For resources inside a container,
 * the key decides which `KEY@NODE` entries apply and what `{nodename}` stands for. So it has no
 * effect in a file that has neither such entries nor such references.
 */
function reportIdleEncapnodes(document: IniDocument, report: Report): void {
  const entry = defaultsOf(document)?.entries.find(({key}) => key === 'encapnodes');
  if (entry === undefined || entry.raw === '') return;
  const mayDepend = ({scope, raw}: IniEntry): boolean =>
    scope !== null || /\{[^}]*(?:nodename|encapnodes)/.test(raw);
  if (document.sections.some(({entries}) => entries.some(mayDepend))) return;
  const message = 'encapnodes has no effect, because no key is written as KEY@encapnodes';
  report('HA_CONF_NOT_USED', entry, message);
}

/**
 * Reports each use of `{svcmgr}`, because this placeholder now calls `ha`, and `ha` lacks some of
 * OpenSVC's actions.
 */
function reportSvcmgr({sections}: IniDocument, report: Report): void {
  const entries = sections.flatMap((section) => section.entries);
  // If the file defines its own key `svcmgr`, then `{svcmgr}` refers to that key instead.
  if (entries.some(({key}) => key === 'svcmgr')) return;
  const hint =
    'Test the command by hand. To run a command in a container, use podman exec or docker exec.';
  for (const entry of entries) {
    // Skip provisioning commands, because ha never runs them.
    if (!entry.raw.includes('{svcmgr}') || entry.key.endsWith('provision')) continue;
    const message =
      `"${entry.key}" contains {svcmgr}, which now calls ha instead of OpenSVC's svcmgr. ` +
      'ha supports actions such as start, stop and run, but not docker, oci or compliance';
    report('HA_CONF_VALUE_REPLACED', entry, message, hint);
  }
}

/** Reports references that form a cycle. Values that nothing uses are checked too. */
function reportCircles(document: IniDocument, language: Language, report: Report): void {
  const nodes = [...language.members.nodes, ...language.members.drpnodes];
  for (const {name: section, entries} of document.sections) {
    const values = entries
      .filter(({raw}) => mayRefer(raw))
      .flatMap((entry) => nodes.map((node) => language.evaluate(entry, {section, node})));
    for (const value of values) {
      if (value.ok || value.error.code !== 'HA_CONF_CIRCULAR') continue;
      report('HA_CONF_CIRCULAR', value.error, value.error.message, value.error.hint);
    }
  }
}

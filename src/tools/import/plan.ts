/**
 * The format in which all importers return their result: sections and keys of understudy's
 * configuration. `filesOf` turns this result into configuration files.
 */

import {definingFile, type Bundle} from '../../config/edit/bundle.ts';
import {writtenValue} from '../../config/edit/ini.ts';
import {isName} from '../../base/common/ids.ts';
import {changed, type Imported, type ImportNote} from './types.ts';

/**
 * One `key = value` line. If the value may contain a password, `shown` is the text that is printed
 * on the terminal instead.
 */
export type Key = readonly [key: string, value: string, shown?: string];

export interface PlannedSection {
  readonly name: string;
  readonly keys: readonly Key[];
  /** Where the section comes from, such as `ipmi1 of Pacemaker`. */
  readonly comment?: string;
  /**
   * Remarks on how ha behaves differently from the old software. Each one becomes a comment in the
   * file and a line in the import report.
   */
  readonly remarks?: readonly string[];
  /**
   * Set if the user must complete the section by hand, and says why. The section is then written
   * commented out.
   */
  readonly incomplete?: string;
  /** True if braces in its values are references such as `{etc}`, and must not be escaped. */
  readonly hasReferences?: true;
}

export interface PlannedService {
  readonly name: string;
  readonly sections: readonly PlannedSection[];
}

export interface Plan {
  /** The path of the old configuration, for the first line of each file. */
  readonly source: string;
  /** Sections of cluster.conf. */
  readonly cluster: readonly PlannedSection[];
  readonly services: readonly PlannedService[];
  readonly notes: readonly ImportNote[];
}

/** Service files are readable only by root, because agent parameters may contain passwords. */
const fileMode = 0o600;
const commentColumns = 98;

export function filesOf(plan: Plan): Imported {
  const {source, cluster, services, notes} = plan;
  const head = `# Made by "ha import" from ${source}. Use the same file on every node.`;
  const shown = [{name: 'cluster', sections: cluster}, ...services].map(({name, sections}) => ({
    name: `${name}.conf`,
    text: textOf(head, sections.map(forTerminal), name !== 'cluster'),
  }));
  return {
    shown,
    cluster: textOf(head, cluster, false),
    services: services.map(({name, sections}) => {
      const content = Buffer.from(textOf(head, sections, true)).toString('base64');
      const file = {kind: 'file', mode: fileMode, changedMs: Date.now(), content} as const;
      return {service: name, entries: [{path: `${name}.conf`, ...file}]};
    }),
    notes: [
      ...notes,
      ...remarksOf([
        {name: 'cluster.conf', sections: cluster},
        ...services.map((service) => ({...service, name: `${service.name}.conf`})),
      ]),
    ],
  };
}

function forTerminal(section: PlannedSection): PlannedSection {
  return {...section, keys: section.keys.map(([key, value, shown = value]) => [key, shown])};
}

function textOf(head: string, sections: readonly PlannedSection[], refers: boolean): string {
  const parts = sections.map((section) => sectionText(section, refers));
  return `${[head, ...parts].join('\n')}\n`;
}

function sectionText(section: PlannedSection, refers: boolean): string {
  const {name, keys, comment, remarks = [], incomplete} = section;
  const lines = [`[${name}]`, ...keys.map((key) => keyLine(key, refers && !section.hasReferences))];
  const isDraft = incomplete !== undefined;
  const texts = [...(comment === undefined ? [] : [comment]), ...remarks];
  const comments = [...texts, ...(isDraft ? [incomplete] : [])].flatMap(commentLines);
  return ['', ...comments, ...lines.map((line) => (isDraft ? `# ${line}` : line))].join('\n');
}

/**
 * Formats a `key = value` line. If no quoting can represent the value, the line is commented out,
 * so that the daemon does not read a wrong value.
 */
function keyLine([key, value]: Key, refers: boolean): string {
  const line = value.replaceAll(/\s+/g, ' ').trim();
  const written = writtenValue(refers ? line.replaceAll(/(?<![$\\])\{(?=[\w#])/g, '\\{') : line);
  return written === null ? `# ${key} = ${line}` : `${key} = ${written}`;
}

function commentLines(text: string): readonly string[] {
  const lines: string[] = [];
  let line = '#';
  for (const word of text.split(/\s+/)) {
    if (line !== '#' && line.length + 1 + word.length > commentColumns) {
      lines.push(line);
      line = '#';
    }
    line += ` ${word}`;
  }
  return [...lines, line];
}

const placesNamed = 3;

/**
 * Turns the remarks of all sections into notes for the import report. If several sections have the
 * same remark, they get one note that lists them all.
 */
function remarksOf(files: readonly PlannedService[]): readonly ImportNote[] {
  const places = new Map<string, string[]>();
  for (const {name, sections} of files) {
    for (const {name: section, remarks = [], incomplete} of sections) {
      for (const text of incomplete === undefined ? remarks : [...remarks, incomplete]) {
        places.set(text, [...(places.get(text) ?? []), `${name} [${section}]`]);
      }
    }
  }
  return [...places].map(([text, where]) => changed(`${listed(where)}: ${text}`));
}

/** Joins the items to a text such as `a, b, c and 12 more`. */
export function listed(items: readonly string[], named = placesNamed): string {
  const rest = items.length - named;
  const shown = items.slice(0, rest > 1 ? named : items.length).join(', ');
  return rest > 1 ? `${shown} and ${rest} more` : shown;
}

/** Returns the text of the file that defines a service. */
export function textOfBundle(bundle: Bundle): string {
  return Buffer.from(definingFile(bundle)?.content ?? '', 'base64').toString('utf8');
}

/** Creates service names that are unique and valid in understudy. */
export class ServiceNames {
  readonly #taken = new Set<string>(['cluster', 'node', 'auth']);

  take(wanted: string): string {
    const plain = wanted.replaceAll(/[^\w.-]+|\.{2,}/g, '-').replace(/^[^A-Za-z0-9]+/, '');
    const base = isName(plain.slice(0, 60)) ? plain.slice(0, 60) : 'service';
    let name = base;
    for (let count = 2; this.#taken.has(name); count += 1) name = `${base}-${count}`;
    this.#taken.add(name);
    return name;
  }
}

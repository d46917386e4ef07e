/**
 * Reads OpenHA's three files, which the daemon understands as they are. For a service whose script
 * is OpenSVC's `SERVICE.cluster`, the service file beside that script is imported too.
 */

import {basename, dirname, join} from 'node:path';
import type {Bundle} from '../../../config/edit/bundle.ts';
import {silent} from '../../../config/findings/findings.ts';
import {readServices} from '../../../config/read/openha-lines.ts';
import {isName} from '../../../base/common/ids.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {changed, missing, type Imported, type ImportNote} from '../types.ts';
import {readOpensvc} from './read-opensvc.ts';
import {readText, type SourceOptions} from './source.ts';

const cluster = `# Made by "ha import openha". It adds to the files nodes, monitor and services.
[cluster]
name = ha
`;

const always = [
  'a takeover needs proof that the silent node is off: "ha check" says which proofs you ' +
    'have. Without one, look at the node and run: ha confirm-dead NODE',
  "OpenHA cannot read ha's heartbeats: end its daemons on both nodes before ha starts",
  'each service begins frozen. To allow it on a node: service -A NAME unfreeze',
].map(changed);

export async function readOpenha(options: SourceOptions): Promise<Result<Imported, string>> {
  const copies: {name: string; text: string}[] = [];
  for (const name of ['nodes', 'monitor', 'services']) {
    const path = join(options.path, name);
    const read = await readText(path);
    if (!read.ok) return err(`cannot read ${path}: ${read.error}`);
    copies.push({name, text: read.value});
  }
  const services: Bundle[] = [];
  const notes = new Map<string, ImportNote>();
  const add = (note: ImportNote): void => void notes.set(note.text, note);
  const folders = new Map<string, Imported>();
  const list = copies.at(-1)!;
  list.text = await withOpensvcNames(list.text, add);
  for (const {name, script} of readServices(list.text, silent)) {
    if (!script.endsWith(`/${name}.cluster`)) {
      const how = `if it knows "status", write probe = status in [service#${name}] of cluster.conf`;
      add(changed(`${name} is not monitored. Its script is ${script}: ${how}`));
      continue;
    }
    const path = dirname(script);
    const found = folders.get(path) ?? (await readOpensvc({...options, path}, {isManaged: true}));
    folders.set(path, found);
    const bundle = found.services.find(({service}) => service === name);
    if (bundle === undefined) add(missing(`${name}: ${path} has no ${name}.env or ${name}.conf`));
    else services.push(bundle);
    found.notes.filter(({text}) => text.startsWith(name)).forEach(add);
  }
  for (const {service} of [...folders.values()].flatMap((one) => one.services)) {
    if (services.some((one) => one.service === service)) continue;
    add(changed(`${service} is not in OpenHA's services. To import it too: ha import opensvc`));
  }
  return ok({cluster, copies, services, notes: [...always, ...notes.values()]});
}

/**
 * OpenHA may know a service by another name than OpenSVC does. Its line then gets OpenSVC's name.
 * Otherwise the line and the service file would be two services that start the same resources.
 */
async function withOpensvcNames(text: string, add: (note: ImportNote) => void): Promise<string> {
  const lines = text.split('\n');
  const services = readServices(text, silent);
  const taken = new Set<string>(services.map(({name}) => name));
  for (const {name, script, line} of services) {
    const own = basename(script, '.cluster');
    if (!script.endsWith('.cluster') || own === name || !isName(own)) continue;
    const files = ['env', 'conf'].map((end) => readText(join(dirname(script), `${own}.${end}`)));
    if (!(await Promise.all(files)).some((file) => file.ok)) continue;
    if (taken.has(own)) {
      const how = 'remove one of the two lines of "services", or rename it';
      add(missing(`${name} calls OpenSVC's service ${own}, but that name is taken: ${how}`));
      continue;
    }
    taken.add(own);
    lines[line - 1] = lines[line - 1]!.replace(name, own);
    add(changed(`${name} is now called ${own}, as in OpenSVC: change scripts that use the name`));
  }
  return lines.join('\n');
}

/**
 * Reads OpenHA's three files, which the daemon understands as they are. For a service whose script
 * is OpenSVC's `SERVICE.cluster`, the service file beside that script is imported too.
 */

import {dirname, join} from 'node:path';
import type {Bundle} from '../../config/bundle.ts';
import {silent} from '../../config/findings.ts';
import {readServices} from '../../config/openha-lines.ts';
import {err, ok, type Result} from '../../kernel/result.ts';
import {changed, missing, type Imported, type ImportNote} from '../types.ts';
import {readOpensvc} from './read-opensvc.ts';
import {readText, type SourceOptions} from './source.ts';

const cluster = `# Made by "ha import openha". It adds to the files nodes, monitor and services.
[cluster]
name = ha
`;

const always = [
  'a takeover needs proof that the silent node is off: "ha check" says which proofs you have. ' +
    'Without one, look at the node and type: ha confirm-dead NODE',
  "OpenHA can not read ha's heartbeats: end its daemons on both nodes before ha starts",
  'each service begins frozen. To allow it on a node: service -A NAME unfreeze',
].map(changed);

export async function readOpenha(options: SourceOptions): Promise<Result<Imported, string>> {
  const copies: {name: string; text: string}[] = [];
  for (const name of ['nodes', 'monitor', 'services']) {
    const path = join(options.path, name);
    const read = await readText(path);
    if (!read.ok) return err(`can not read ${path}: ${read.error}`);
    copies.push({name, text: read.value});
  }
  const services: Bundle[] = [];
  const notes = new Map<string, ImportNote>();
  const add = (note: ImportNote): void => void notes.set(note.text, note);
  const folders = new Map<string, Imported>();
  for (const {name, script} of readServices(copies.at(-1)!.text, silent)) {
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

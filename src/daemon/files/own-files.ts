/** What this node knows about its own files: on disk, as last loaded, and in the history. */

import {someOf} from '../../base/common/plural.ts';
import {messageOf} from '../../base/common/result.ts';
import {mapBounded} from '../../base/host/bounded.ts';
import {looksLikeScript, readMarks, snapshotOf, type Snapshot} from './carried.ts';
import {filesOf, headOf, noHistory, pruned, viewOf, type History} from './history.ts';
import {readHistory, useNext, writeNext} from './history-file.ts';
import {foldersAbove, keyFile, noSum, type Contents, type Marks} from './marks.ts';
import {type ApplyPorts} from './ports.ts';
import {makeSecretsPrivate} from './private-files.ts';
import {contentOf, itemAt, parallelMax, type Item, type Tree} from './tree.ts';
import {isConfigFile} from '../../config/service/service-names.ts';

export interface Loaded {
  readonly files: Snapshot;
  readonly by: string;
  readonly atMs: number;
}

export class OwnFiles {
  readonly #ports: ApplyPorts;
  history: History = noHistory;
  tree: Tree = new Map();
  /** Null until the directory was read, and after a failed attempt. */
  disk: Snapshot | null = null;
  /** Why the last attempt has failed. */
  fault = '';
  /** The files at the last reload that the daemon has accepted, and at its start. */
  loaded: Loaded | null = null;
  first: Loaded | null = null;
  /** Maps the scripts that the configuration names, but that are not carried, to checksums. */
  scripts: Marks = new Map();
  #scriptItems: ReadonlyMap<string, Item> = new Map();

  constructor(ports: ApplyPorts) {
    this.#ports = ports;
  }

  /** A damaged history is no reason not to run. The other nodes have it too. */
  async open(): Promise<void> {
    const read = await readHistory(this.#ports.place.state);
    if (read.ok) this.history = read.value;
    else this.#ports.warn(`${read.error}; this node continues without its history`);
  }

  /**
   * Rejects if the directory can not be read. `isListed`: the watch has just listed it. That only
   * counts if nothing has changed, because the watch may have seen half of an installation.
   */
  async read(isListed = false): Promise<Snapshot> {
    const watch = this.#ports.watch();
    const {conf} = this.#ports.place;
    try {
      if (!isListed || watch.tree !== this.tree) this.tree = await watch.read();
      const hidden = await watch.inTime(() => makeSecretsPrivate(this.tree));
      if (hidden.length > 0) {
        this.#ports.warn(
          `only the owner can read ${someOf(hidden)} now, because of a secret in it`,
        );
        this.tree = await watch.read();
      }
      const kept = filesOf(this.history.generations);
      this.disk = await watch.inTime(() => snapshotOf(this.tree, conf, kept));
      return this.disk;
    } catch (error) {
      this.disk = null;
      this.fault = messageOf(error);
      throw error;
    }
  }

  /** Returns the marks of some paths, without reading the rest of the directory. */
  readPaths(paths: readonly string[]): Promise<Marks> {
    return this.#ports.watch().inTime(async () => {
      const tree = new Map<string, Item>();
      await mapBounded(paths, parallelMax, async (path) => {
        const source = `${this.#ports.place.conf}/${path}`;
        const item = await itemAt(source, isConfigFile(path), this.tree.get(path));
        if (item !== null) tree.set(path, item);
      });
      return (await readMarks(tree, paths)).marks;
    });
  }

  /** Returns the contents that other nodes may ask for. */
  async stores(sums: readonly string[]): Promise<readonly Contents[]> {
    const stores = [this.history.contents, this.disk?.contents ?? new Map<string, Buffer>()];
    if (sums.every((sum) => stores.some((store) => store.has(sum)))) return stores;
    // The cluster key, or a file that a change is about to overwrite.
    const read = [...this.tree].filter(([path, item]) => path === keyFile || item.content);
    const contents = await Promise.all(read.map(([, item]) => contentOf(item)));
    return [...stores, new Map(contents.map(({sum, bytes}) => [sum, bytes]))];
  }

  /** Call this when the daemon has accepted the files on disk. */
  async noteLoaded(by: string): Promise<void> {
    this.loaded = null;
    this.loaded = {files: await this.read(), by, atMs: this.#ports.wallMs()};
    this.first ??= this.loaded;
  }

  /** Stores a history whose head needs no change of the files. */
  async keep(history: History): Promise<void> {
    const kept = pruned(history);
    await writeNext(this.#ports.place.state, kept);
    await useNext(this.#ports.place.state);
    this.took(kept);
  }

  /** Call this when the history is on disk. */
  took(history: History): void {
    const [before, head] = [headOf(this.history), headOf(history)!];
    this.history = history;
    // The first generation only records what was there.
    if (head.id === before?.id || head.number === 1) return;
    const text = `version ${head.number} by ${head.author} on ${head.node}: ${head.what}`;
    this.#ports.note(text, {generation: viewOf(head)});
  }

  /** Programs are left out: they differ whenever the nodes are updated one after the other. */
  async readScripts({marks, named, spared}: Snapshot): Promise<void> {
    const prefix = `${this.#ports.place.conf}/`;
    const all = [...this.#ports.inForce().scripts, ...[...named.keys()].filter(looksLikeScript)];
    const items = new Map<string, Item>();
    const scripts = new Map<string, string>();
    const readOne = async (path: string): Promise<void> => {
      const name = path.startsWith(prefix) ? path.slice(prefix.length) : path;
      const isOwn = named.get(path) === true || foldersAbove(name).some((one) => spared.has(one));
      if (isOwn || marks.get(name)?.startsWith('file') === true) return;
      const item = await itemAt(path, true, this.#scriptItems.get(path));
      if (item?.kind !== 'file') return;
      items.set(path, item);
      const {bytes, sum} = await contentOf(item);
      if (sum !== noSum && !bytes.subarray(0, 256).includes(0)) scripts.set(name, sum);
    };
    // A script that can not be read is not compared. Its service reports the fault.
    const readAll = (): Promise<unknown> =>
      mapBounded([...new Set(all)], parallelMax, (path) => readOne(path).catch(() => undefined));
    await this.#ports.watch().inTime(readAll);
    this.#scriptItems = items;
    this.scripts = scripts;
  }
}

/** The door to `ha apply` and the generations for the rest of the daemon. */

import {messageOf} from '../../base/common/result.ts';
import type {ApplyReport, ApplyRequest, Edits} from '../../operator/control/apply-types.ts';
import {apart, settled} from '../../base/host/faults.ts';
import type {EngineView} from '../../state/view.ts';
import {unreachable} from '../../base/common/assert.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {lazy} from '../../base/common/lazy.ts';
import {limits} from '../../base/common/limit-table.ts';
import type {End, OwnApply} from '../sync/ports.ts';
import {catchUp, type Parts} from './catch-up.ts';
import {filesOf, lastApplied, newId, viewOf} from '../files/history.ts';
import type {Order} from './lead.ts';
import {Member} from './member.ts';
import {differencesBetween, type Difference, type FilesComparison} from '../files/differences.ts';
import {OwnFiles} from '../files/own-files.ts';
import {type ApplyPorts} from '../files/ports.ts';
import {answerContents, answerOffer, type Offer} from './source.ts';
import {Survey} from '../files/survey.ts';
import {loadForCommand} from '../process/optional-code.ts';

type Answer = End & {readonly data: unknown};
type Of<Op> = Extract<ApplyRequest, {readonly op: Op}>;

/** So many clients may be sending their edits at the same time. */
const sendersMax = 4;
const editsCharsMax = 2 * limits.files.appliedBytes.most;

/** The requests that only a command of an operator causes, and their code. */
const commandOps: readonly ApplyRequest['op'][] = ['apply', 'config-diff', 'files-step'];
const commandCode = lazy('the code for this command', async () => ({
  ...(await import('./lead.ts')),
  ...(await import('./steps.ts')),
  ...(await import('./wish.ts')),
  ...(await import('./comparisons.ts')),
}));

const done = (data: unknown): Answer => ({exit: exitCodes.done, text: '', data});
const failed = (exit: number, text: string): Answer => ({exit, text, data: null});

export class Applier {
  readonly #parts: Parts;
  readonly #survey: Survey;
  readonly #edits = new Map<string, {readonly text: string; readonly count: number}>();
  /** The change that this node leads. */
  #leading: {readonly change: string; readonly author: string; offer: Offer | null} | null = null;
  #opened: Promise<void> = Promise.resolve();

  constructor(ports: ApplyPorts) {
    const files = new OwnFiles(ports);
    this.#parts = {ports, files, member: new Member(ports, files)};
    this.#survey = new Survey({...this.#parts, catchUp: (...of) => catchUp(this.#parts, ...of)});
  }

  /** `isFromDisk` is false if the daemon has started with the files that it last accepted. */
  begin(isFromDisk: boolean): void {
    const {files, member} = this.#parts;
    const open = async (): Promise<void> => {
      await files.open();
      if (isFromDisk) await this.#noteLoaded('the daemon');
    };
    this.#opened = settled(
      'reading the versions of the files',
      () => member.inTurn(open),
      () => undefined,
    );
    this.#survey.begin();
  }

  /** Runs a reload, and notes which files it has loaded. */
  async around(actor: string, reload: () => Promise<End>): Promise<End> {
    const end = await reload();
    if (end.exit === exitCodes.done) await this.#noteLoaded(actor);
    return end;
  }

  /** Call this when a configuration has come into force, or another node can be reached again. */
  look(): void {
    apart('planning to compare the files', () => this.#survey.soon());
  }

  /** Adds the alarms about files that differ. An alarm about errors in them says more. */
  withAlarms(view: EngineView): EngineView {
    const alarms = this.#survey.alarms();
    const isRefused = view.alarms.some(({code}) => /^CONFIG_(?:REFUSED|FORMER)$/.test(code));
    return alarms.length === 0 || isRefused ? view : {...view, alarms: [...view.alarms, ...alarms]};
  }

  work(): ReturnType<Member['work']> {
    return this.#parts.member.work();
  }

  /** `peer` is the node that has sent the request, or null for a local client. */
  async answer(
    request: ApplyRequest,
    from: {peer: NodeName | null; actor: string},
  ): Promise<Answer> {
    const {ports, files} = this.#parts;
    const peer = from.peer ?? ports.node;
    await this.#opened;
    const unloaded = commandOps.includes(request.op) ? await loadForCommand(commandCode) : null;
    if (unloaded !== null) return failed(exitCodes.failed, unloaded);
    switch (request.op) {
      case 'apply':
        return this.#apply(request, from.actor);
      case 'apply-edits':
        return this.#takePiece(request);
      case 'config-history':
        return done(files.history.generations.map(viewOf));
      case 'config-diff':
        return this.#diff(request);
      case 'files-state': {
        if (request.isFresh) await files.read().catch(() => undefined); // The answer says so.
        const state = this.#survey.answer(peer, request.seen, request.known);
        return done({...state, leads: this.#leading?.change ?? null});
      }
      case 'files-history': {
        const {change, after} = request;
        if (change === null) return done(answerOffer({history: files.history, basis: null}, after));
        const offer = this.#leading?.change === change ? this.#leading.offer : null;
        return offer
          ? done(answerOffer(offer, after))
          : failed(exitCodes.noSuch, 'the change is no longer in progress');
      }
      case 'files-contents': {
        const offered = this.#leading?.offer?.history.contents ?? new Map<string, Buffer>();
        const rest = request.sums.filter((sum) => !offered.has(sum));
        return done(answerContents(request.sums, [offered, ...(await files.stores(rest))]));
      }
      case 'files-step':
        return this.#step(request, peer);
      default:
        return unreachable(request);
    }
  }

  differencesFrom(node: NodeName): readonly Difference[] | null {
    return this.#survey.differencesFrom(node);
  }

  /** Reads the files of all nodes again. Rejects if those of this node cannot be read. */
  async compare(): Promise<FilesComparison> {
    const {files} = this.#parts;
    await this.#opened;
    const disk = await files.read();
    const nodes = [...(await this.#survey.askAll(true)).keys()];
    const {generations} = files.history;
    const applied = generations.length > 0 ? filesOf(generations) : files.first?.files.marks;
    return {
      byNode: new Map(nodes.map((node) => [node, this.differencesFrom(node)])),
      unapplied: differencesBetween(applied ?? new Map(), disk.marks),
      isLoaded: files.loaded?.files.digest === disk.digest,
    };
  }

  /** Applies this node's files for `ha sync`, which cannot ask its operator for a confirmation. */
  async applyOwn(wish: OwnApply, actor: string): Promise<End & {report: ApplyReport | null}> {
    const request = {op: 'apply', change: newId(), pieces: 0, back: null, agreed: null} as const;
    const {exit, text, data} = await this.answer({...request, ...wish}, {peer: null, actor});
    return {exit, text, report: data as ApplyReport | null};
  }

  close(): void {
    this.#survey.close();
  }

  async #noteLoaded(actor: string): Promise<void> {
    // The survey reports files that can not be read.
    await this.#parts.files.noteLoaded(actor).catch(() => undefined);
    this.look();
  }

  async #step({change, author, step}: Of<'files-step'>, node: NodeName): Promise<Answer> {
    const result = await commandCode.get().ownStep(this.#parts, {change, node, author}, step);
    if (step === 'await' && result.ok) this.#survey.forgetFiles();
    if (step === 'lock' || step === 'release') this.look();
    return done(result);
  }

  #takePiece({change, piece}: Of<'apply-edits'>): Answer {
    const {text, count} = this.#edits.get(change) ?? {text: '', count: 0};
    if (text.length + piece.length > editsCharsMax)
      return failed(exitCodes.usage, 'the change is too large');
    this.#edits.set(change, {text: text + piece, count: count + 1});
    const [oldest] = this.#edits.keys();
    if (this.#edits.size > sendersMax) this.#edits.delete(oldest!);
    return done(null);
  }

  async #apply(request: Of<'apply'>, author: string): Promise<Answer> {
    const {text, count} = this.#edits.get(request.change) ?? {text: '', count: 0};
    this.#edits.delete(request.change);
    if (count !== request.pieces)
      return failed(exitCodes.busy, 'part of the change was lost in transit. Try again');
    if (this.#leading !== null) {
      const busy = `${this.#leading.author} is applying another change. Try again in a moment`;
      return failed(exitCodes.busy, `${busy} (HA_APPLY_BUSY)`);
    }
    const edits =
      count === 0
        ? {move: [], write: []}
        : (JSON.parse(Buffer.from(text, 'base64').toString()) as Edits);
    this.#leading = {change: newId(), author, offer: null};
    try {
      return await this.#lead({...request, edits}, this.#leading);
    } catch (error) {
      return failed(exitCodes.failed, `nothing was changed: ${messageOf(error)}`);
    } finally {
      this.#leading = null;
      this.look();
    }
  }

  async #lead(
    order: Order,
    leading: {change: string; author: string; offer: Offer | null},
  ): Promise<Answer> {
    const {lead, editedFiles, formerFiles, generationNumbered, nodesOf} = commandCode.get();
    const parts = this.#parts;
    const {history} = parts.files;
    const old = order.back === null ? undefined : generationNumbered(history, order.back);
    if (old === null) return noGeneration(order.back!);
    const wish =
      old === undefined ? await editedFiles(parts, order.edits) : formerFiles(history, old);
    const claim = {change: leading.change, author: leading.author, node: parts.ports.node};
    const offer = (next: Offer): void => void (leading.offer = next);
    const {exit, report} = await lead({
      parts,
      claim,
      order,
      wish,
      wanted: await nodesOf(parts, wish),
      seen: lastApplied(history),
      offer,
    });
    if (report.result === 'applied') this.#survey.forgetFiles();
    const outside = [...parts.files.scripts.keys()].sort();
    const why = 'it is outside the configuration directory, so it is only compared';
    const notCarried = [...report.notCarried, ...outside.map((path) => ({path, why}))];
    return {exit, text: '', data: {...report, notCarried}};
  }

  async #diff({from, to}: Of<'config-diff'>): Promise<Answer> {
    const {betweenGenerations, ofNodes} = commandCode.get();
    if (to === null) return done(await ofNodes(this.#parts, await this.#survey.askAll(true)));
    const {history} = this.#parts.files;
    const [old, next] = [from, to].map((n) => history.generations.find(({number}) => number === n));
    if (next === undefined) return noGeneration(to);
    if (old === undefined && from !== null) return noGeneration(from);
    return done([betweenGenerations(history, old, next)]);
  }
}

function noGeneration(number: number): Answer {
  const what = number === 0 ? 'no earlier version' : `no version ${number}`;
  return failed(exitCodes.noSuch, `this node has ${what}. To list them, run: ha config history`);
}

/**
 * Runs the exchange by which a new node joins the cluster, both on the inviting node and on the new
 * node. If the join fails, the field `why` of the result has the reason.
 */

import {messageOf} from '../../../base/common/result.ts';
import {inPortions, joinMoreCharsMax, joinProtocol} from '../messages.ts';
import type {Introduction, JoinEntry, JoinFile} from '../messages.ts';
import type {Channel} from './channel.ts';
import {isTooOldVersion, tooOldText} from '../../../base/common/too-old.ts';

export interface StagedFiles {
  /**
   * Puts the files in place. If a different file already has one of their names, throws
   * an error and places no file.
   */
  place(): Promise<void>;
  /** Removes the staged files. */
  drop(): Promise<void>;
}

/** Timeout for a response that needs no input from an operator, ms. */
const answerMs = 60_000;

export interface Admission {
  readonly files: readonly JoinFile[];
  /** The other files, such as those of the services. A folder comes before its content. */
  readonly more?: readonly JoinEntry[];
  /** Adds the new node to the configuration. */
  commit(): Promise<void>;
}

export interface HostSide {
  readonly self: () => Introduction;
  /**
   * Decides whether the new node may join, and asks the operator if necessary. Returns the files
   * for the new node, or the reason for the refusal.
   */
  admit(guest: Introduction): Promise<Admission | string>;
}

export interface GuestSide {
  readonly self: () => Introduction;
  /** How long to wait for the operator of the other node to answer, in ms. */
  readonly patienceMs: number;
  /** Writes the files under hidden names. Throws an error if this fails. */
  stage(files: readonly JoinFile[], more: readonly JoinEntry[]): Promise<StagedFiles>;
}

export type Joined = {readonly node: string} | {readonly why: string};

/**
 * Runs the join on the inviting node: sends the cluster's files to the new node. On success,
 * returns the name of the new node.
 */
export async function welcome(channel: Channel, host: HostSide): Promise<Joined> {
  const refuse = (why: string): Joined => {
    channel.send({kind: 'refused', why});
    return {why};
  };
  const guest = await channel.next(answerMs);
  if (guest?.kind !== 'hello') return refuse('the other machine did not send a join request');
  const self = host.self();
  if (guest.protocol !== joinProtocol) return refuse(otherVersion(self, guest));
  if (isTooOldVersion(guest.version)) return refuse(tooOldText(guest.node));
  const admission = await host.admit(guest);
  if (typeof admission === 'string') return refuse(admission);
  for (const entries of inPortions(admission.more ?? [])) channel.send({kind: 'more', entries});
  channel.send({kind: 'files', ...host.self(), files: admission.files});
  const ready = await channel.next(answerMs);
  if (ready?.kind !== 'ready') return {why: whyEnded(ready, guest.node)};
  try {
    await admission.commit();
  } catch (error) {
    return refuse(messageOf(error));
  }
  channel.send({kind: 'go'});
  const done = await channel.next(answerMs);
  if (done?.kind === 'done') return {node: guest.node};
  return {
    why:
      `${whyEnded(done, guest.node)}. ${guest.node} has already been added to the cluster's ` +
      `nodes. To finish, repeat "ha join" on ${guest.node}`,
  };
}

/**
 * Runs the join on the new node: receives the cluster's files from the inviting node. Returns the
 * inviting node's description of itself.
 */
export async function accept(
  channel: Channel,
  guest: GuestSide,
): Promise<{readonly host: Introduction} | {readonly why: string}> {
  channel.send({kind: 'hello', ...guest.self(), takesMore: true});
  const portions: (readonly JoinEntry[])[] = [];
  let chars = 0;
  let host = await channel.next(guest.patienceMs);
  while (host?.kind === 'more') {
    chars += JSON.stringify(host).length;
    if (chars > joinMoreCharsMax) return {why: 'the other node sent more files than ha join takes'};
    portions.push(host.entries);
    host = await channel.next(answerMs);
  }
  if (host?.kind !== 'files') return {why: whyEnded(host, 'the other node')};
  if (host.protocol !== joinProtocol) return {why: otherVersion(guest.self(), host)};
  const failed = (error: unknown): {readonly why: string} => {
    const why = messageOf(error).slice(0, 300);
    channel.send({kind: 'refused', why});
    return {why};
  };
  if (isTooOldVersion(host.version)) return failed(new Error(tooOldText(host.node)));
  let staged;
  try {
    staged = await guest.stage(host.files, portions.flat());
  } catch (error) {
    return failed(error);
  }
  channel.send({kind: 'ready'});
  // The other node changes the configuration of the whole cluster before it answers.
  const go = await channel.next(guest.patienceMs);
  if (go?.kind !== 'go') {
    await staged.drop();
    return {why: whyEnded(go, host.node)};
  }
  try {
    await staged.place();
  } catch (error) {
    return failed(error);
  }
  channel.send({kind: 'done'});
  return {host};
}

function whyEnded(message: {kind: string; why?: string} | null, who: string): string {
  if (message?.kind === 'refused' && message.why !== undefined) return message.why;
  return message === null
    ? `the connection to ${who} was closed or timed out before the join was complete`
    : `${who} sent the unexpected message "${message.kind}"`;
}

function otherVersion(own: Introduction, other: Introduction): string {
  const versions = `${own.node} has version ${own.version}, ${other.node} has ${other.version}`;
  return `the versions of ha are not compatible: ${versions}`;
}

/**
 * `ha hb`: all heartbeat links in both directions, for each peer, with the age of the last
 * heartbeat.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {Direction, MediumPeerView, MediumView} from '../../state/view-nodes.ts';
import {formatAge} from '../../base/common/duration.ts';
import {bad, blank, dim, strong, warn, type Line, type Piece, type Tone} from './lines.ts';
import {mediumText} from './medium-words.ts';
import {formatSpan} from './model.ts';
import {table} from './table.ts';

const directionTones: Readonly<Record<Direction, Tone>> = {
  up: 'good',
  down: 'bad',
  unknown: 'warn',
};

export const peerTones: Readonly<Record<MediumPeerView['state'], Tone>> = {
  'up': 'good',
  'degraded': 'warn',
  'down': 'bad',
  'unknown': 'warn',
  'auth': 'bad',
  'held-down': 'warn',
};

/** Explanations for the link states whose names are not self-explanatory. */
export const peerStateNotes: Readonly<Partial<Record<MediumPeerView['state'], string>>> = {
  'degraded': 'works in one direction only',
  'auth': 'its heartbeats are rejected: compare secret.key and the ha version on both nodes',
  'held-down': 'the link was unstable, and is not used until it works steadily',
  'unknown': 'not known yet',
};

/** The links in the overview, with one line per medium and peer. */
export function linkTable(view: DaemonView): readonly Line[] {
  const header = ['link', '', 'node', 'receive', 'send', 'last heard'].map(dim);
  const rows = view.media.flatMap((medium) =>
    medium.peers.map((peer): readonly Piece[] => [
      medium.id as string,
      mediumText(medium),
      peer.node as string,
      directionCell(peer.rx),
      directionCell(peer.tx),
      beatCell(peer),
    ]),
  );
  return table([header, ...rows], {elastic: 1});
}

function directionCell(direction: Direction): Piece {
  return {text: direction, tone: directionTones[direction]};
}

function beatCell(peer: MediumPeerView): Piece {
  if (peer.ageMs === null) return warn('never');
  const note = peer.state === 'auth' || peer.state === 'held-down' ? ` ${peer.state}` : '';
  const tone = peer.ageMs > peer.deadMs ? 'bad' : peerTones[peer.state];
  return {text: `${formatAge(peer.ageMs)}${note}`, tone: tone === 'good' ? 'plain' : tone};
}

/**
 * The output of `ha hb`. Interface and device names are never shortened, because operators need
 * them to locate a faulty cable.
 */
export function links(view: DaemonView): readonly Line[] {
  if (view.media.length === 0) return [['no heartbeat links are configured']];
  const media = view.media.flatMap((medium, index) => [
    ...(index > 0 ? [blank] : []),
    ...mediumLines(medium, view.node),
  ]);
  return [...media, ...pingLines(view)];
}

function mediumLines(medium: MediumView, node: string): readonly Line[] {
  const sent =
    medium.sentAgeMs === null ? 'nothing sent yet' : `sent ${formatAge(medium.sentAgeMs)} ago`;
  const here: readonly Piece[] = [
    node,
    medium.fault === null ? dim('here') : bad('fault'),
    '',
    '',
    sent,
  ];
  const fault: readonly Line[] =
    medium.fault === null ? [] : [['  ', bad(`${node}: ${medium.fault}`)]];
  const rows = medium.peers.map((peer): readonly Piece[] => [
    peer.node as string,
    {text: peer.state, tone: peerTones[peer.state]},
    {text: `receive ${peer.rx}`, tone: directionTones[peer.rx]},
    {text: `send ${peer.tx}`, tone: directionTones[peer.tx]},
    peer.ageMs === null ? 'never heard' : `heard ${formatAge(peer.ageMs)} ago`,
    dim(`dead after ${formatSpan(peer.deadMs)}`),
  ]);
  const notes = medium.peers.flatMap((peer): readonly Line[] => {
    const note = peerStateNotes[peer.state];
    return note === undefined ? [] : [[`  ${peer.node}: ${note}`]];
  });
  return [
    [strong(medium.id), ` ${mediumText(medium)}`],
    ...table([here, ...rows], {indent: 2}),
    ...fault,
    ...notes,
  ];
}

/** Lists the ping targets. If too few of them answer, this node itself may be disconnected. */
function pingLines({ping, node}: DaemonView): readonly Line[] {
  if (ping === undefined || ping === null) return [];
  const rows = ping.targets.map(({address, answers, ageMs}): readonly Piece[] => [
    address,
    {text: answers ? 'answers' : 'no answer', tone: answers ? 'good' : 'bad'},
    ageMs === null ? 'never answered' : `asked ${formatAge(ageMs)} ago`,
  ]);
  const meaning = ping.reachable
    ? `the network of ${node} works`
    : `the network of ${node} might have failed, so ${node} does not take over services of ` +
      'class address';
  const count = ping.targets.filter(({answers}) => answers).length;
  return [
    blank,
    [
      strong('ping'),
      ` ${count} of ${ping.targets.length} targets answer, ${ping.needed} needed: ${meaning}`,
    ],
    ...table(rows, {indent: 2}),
    ...(ping.fault === null ? [] : [['  ', bad(ping.fault)]]),
  ];
}

/** The heartbeat links, with one column for each other node. */

import type {JSX} from 'preact';
import {formatAge} from '../../../base/common/duration.ts';
import {BeatStrip, type Beats} from './beats.tsx';
import {State} from './marks.tsx';
import {mediumText} from '../../status/medium-words.ts';
import type {LinkStatus, PeerLink, Status} from './status.ts';

interface LinksProps {
  readonly status: Status;
  readonly beats: Beats;
}

export function Links({status, beats}: LinksProps): JSX.Element | null {
  const others = Object.keys(status.nodes).filter((name) => name !== status.node);
  if (status.links.length === 0) return null;
  return (
    <section aria-labelledby="links-title">
      <h2 id="links-title">Heartbeat links</h2>
      <div class={`matrix links ${others.length > 2 ? 'many' : ''}`}>
        <table>
          <thead>
            <tr>
              <th scope="col" class="name">
                from {status.node}
              </th>
              {others.map((name) => (
                <th key={name} scope="col">
                  to {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {status.links.map((link) => (
              <LinkRow key={link.id} {...{link, others, beats}} />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

interface LinkRowProps {
  readonly link: LinkStatus;
  readonly others: readonly string[];
  readonly beats: Beats;
}

function LinkRow({
  link: {id, kind, label, fault, peers},
  others,
  beats,
}: LinkRowProps): JSX.Element {
  return (
    <tr>
      <th scope="row" class="name">
        {id} <small>{mediumText({kind, label})}</small>
        {fault !== null && <p class="bad">{fault}</p>}
      </th>
      {others.map((name) => {
        const peer = peers.find(({node}) => node === name);
        if (peer === undefined) return <td key={name}>-</td>;
        return (
          <td key={name}>
            <span class="beat">
              <State word={wayOf(peer)} />
              <BeatStrip ages={beats.of(id, name)} deadMs={peer.deadMs} />
              <small>
                {peer.ageMs === null ? 'no heartbeat yet' : `last heartbeat ${ago(peer.ageMs)}`}
              </small>
            </span>
          </td>
        );
      })}
    </tr>
  );
}

/** The spaces do not break, so that a narrow column keeps the age on one line. */
const ago = (ms: number): string => `${formatAge(ms)} ago`.replaceAll(' ', '\u00a0');

function wayOf({rx, tx}: PeerLink): string {
  if (rx === 'up') return tx === 'down' ? 'only receives' : tx;
  return rx === 'down' && tx === 'up' ? 'only sends' : rx;
}

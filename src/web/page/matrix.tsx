/**
 * A table with one row per service and one column per node. The heartbeat links are listed below
 * the services, in the same columns.
 */

import {useMemo, useState} from 'preact/hooks';
import type {ComponentChildren, JSX} from 'preact';
import {formatAge} from '../../kernel/duration.ts';
import {BeatStrip, type Beats} from './beats.tsx';
import {lookOf, Mark, State} from './marks.tsx';
import type {InstanceStatus, NodeStatus, ServiceStatus, Status} from './status.ts';

export type Open = (subject: {readonly kind: 'service' | 'node'; readonly name: string}) => void;

interface MatrixProps {
  readonly status: Status;
  readonly beats: Beats;
  readonly open: Open;
}

/**
 * If there are more services than this, only those with a problem are shown, until the user asks
 * for all.
 */
const listedMax = 60;
const calm = new Set(['good', 'rest']);

export function Matrix({status, beats, open}: MatrixProps): JSX.Element {
  const nodes = Object.entries(status.nodes);
  return (
    <section aria-labelledby="matrix-title">
      <h2 id="matrix-title">Services</h2>
      <div class={`matrix ${nodes.length > 3 ? 'many' : ''}`}>
        <table>
          <thead>
            <tr>
              <th scope="col" class="name">
                <span class="unseen">name</span>
              </th>
              {nodes.map(([name, node]) => (
                <NodeHead key={name} name={name} node={node} open={open} />
              ))}
            </tr>
          </thead>
          <Services status={status} open={open} />
          <Links status={status} beats={beats} />
        </table>
      </div>
    </section>
  );
}

interface NodeHeadProps {
  readonly name: string;
  readonly node: NodeStatus;
  readonly open: Open;
}

function NodeHead({name, node, open}: NodeHeadProps): JSX.Element {
  const notes = [node.frozen && 'frozen', node.drained && 'drained'].filter(Boolean).join(', ');
  return (
    <th scope="col">
      <button type="button" class="plain" onClick={() => open({kind: 'node', name})}>
        {name}
        {node.local && <small> here</small>}
      </button>
      <State word={node.state} more={notes} />
    </th>
  );
}

function Services({status, open}: Pick<MatrixProps, 'status' | 'open'>): JSX.Element {
  const [isWhole, setWhole] = useState(false);
  const [wanted, setWanted] = useState('');
  const all = Object.entries(status.services);
  const isLarge = all.length > listedMax;
  const named = all.filter(([name]) => name.includes(wanted.trim()));
  const isListed = !isLarge || isWhole || wanted.trim() !== '';
  const shown = isListed ? named : named.filter(([, service]) => needsLook(service));
  const rest = named.length - shown.length;
  const columns = Object.keys(status.nodes);
  return (
    <tbody>
      {isLarge && (
        <Row columns={columns.length}>
          <input
            type="search"
            aria-label="Find a service"
            placeholder={`Find one of ${all.length} services`}
            value={wanted}
            onInput={(event) => setWanted(event.currentTarget.value)}
          />
        </Row>
      )}
      {shown.map(([name, service]) => (
        <ServiceRow key={name} name={name} service={service} columns={columns} open={open} />
      ))}
      {rest > 0 && (
        <Row columns={columns.length}>
          {rest} {shown.length > 0 && 'more '}without problems{' '}
          <button type="button" onClick={() => setWhole(true)}>
            Show all
          </button>
        </Row>
      )}
      {all.length === 0 && <Row columns={columns.length}>No service is configured.</Row>}
    </tbody>
  );
}

function Row({
  columns,
  children,
}: {
  readonly columns: number;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <tr>
      <td class="wide" colSpan={columns + 1}>
        {children}
      </td>
    </tr>
  );
}

export function needsLook({instances}: ServiceStatus): boolean {
  const states = Object.values(instances).map(({state}) => state);
  return (
    Object.values(instances).some((instance) => unreadyNote(instance) !== '') ||
    !states.some((state) => lookOf(state).tone === 'good') ||
    states.some((state) => !calm.has(lookOf(state).tone))
  );
}

interface ServiceRowProps {
  readonly name: string;
  readonly service: ServiceStatus;
  readonly columns: readonly string[];
  readonly open: Open;
}

/**
 * Renders the row of a service. There may be a thousand rows, so a row is rendered again only if
 * its text has changed.
 */
function ServiceRow({name, service, columns, open}: ServiceRowProps): JSX.Element {
  const words = columns.map((node) => stateText(service.instances[node]));
  return useMemo(
    () => (
      <tr class={needsLook(service) ? 'look' : ''}>
        <th scope="row" class="name">
          <button type="button" class="plain" onClick={() => open({kind: 'service', name})}>
            {name}
          </button>
        </th>
        {words.map(([word, more], index) => (
          <td key={columns[index]}>
            {word === '' ? <span class="none">-</span> : <State word={word} more={more} />}
          </td>
        ))}
      </tr>
    ),
    [words.join()],
  );
}

function stateText(instance: InstanceStatus | undefined): readonly [string, string] {
  if (instance === undefined) return ['', ''];
  const {state, progress} = instance;
  return [state, progress ? `${progress.step}/${progress.steps}` : unreadyNote(instance)];
}

const readyNotes = {
  'ready': '',
  'unknown': '(readiness unknown)',
  'behind': '(behind)',
  'not-ready': '(not ready)',
} as const;

/** Every other state already says that something is unusual. */
function unreadyNote({state, readiness}: InstanceStatus): string {
  return state === 'STOPPED' ? readyNotes[readiness?.word ?? 'ready'] : '';
}

function Links({status, beats}: Pick<MatrixProps, 'status' | 'beats'>): JSX.Element {
  const nodes = Object.entries(status.nodes);
  return (
    <tbody class="links">
      {status.links.map(({id, kind, label, fault, peers}) => (
        <tr key={id}>
          <th scope="row" class="name" title={label}>
            {id} <small>{kind}</small>
          </th>
          {nodes.map(([name, {local}]) => {
            const peer = peers.find(({node}) => node === name);
            if (peer === undefined) {
              return (
                <td key={name} class={fault === null ? 'own' : 'own bad'}>
                  {local ? (fault ?? label) : '-'}
                </td>
              );
            }
            return (
              <td key={name}>
                <span
                  class="beat"
                  title={`${status.node} receives heartbeats from ${name} on ${id}`}
                >
                  <Way word={peer.rx} text="receives" />
                  <Way word={peer.tx} text="sends" />
                  <BeatStrip ages={beats.of(id, name)} deadMs={peer.deadMs} />
                  <small>{peer.ageMs === null ? 'never' : formatAge(peer.ageMs)}</small>
                </span>
              </td>
            );
          })}
        </tr>
      ))}
    </tbody>
  );
}

/** Shows one direction of a link as an arrow: what this node receives, or what it sends. */
function Way({word, text}: {readonly word: string; readonly text: string}): JSX.Element {
  const {tone, shape} = lookOf(word);
  return (
    <span class={`way ${tone}`} title={`${text}: ${word}`}>
      {text === 'receives' ? '←' : '→'}
      {word === 'up' ? '' : <Mark shape={shape} />}
      <span class="unseen">
        {text} {word}
      </span>
    </span>
  );
}

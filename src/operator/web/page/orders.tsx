/**
 * Lets the user run commands, with a preview: the page first shows the result of a dry run, and
 * then offers to run the command for real.
 */

import type {JSX} from 'preact';
import {useState} from 'preact/hooks';
import {isGone} from '../../status/history/signs.ts';
import {errorOf, order, token, type Reply} from './ask.ts';
import type {Status} from './status.ts';

interface Choice {
  readonly label: string;
  readonly verb: string;
  readonly body: Readonly<Record<string, string | boolean>>;
  /** True if the command's form also has input fields for a reason and a time limit. */
  readonly withReason: boolean;
}

interface OrdersProps {
  readonly kind: 'service' | 'node';
  readonly name: string;
  readonly status: Status;
  readonly done: () => void;
}

const plain = (label: string, verb: string, to?: string): Choice => ({
  label,
  verb,
  body: to === undefined ? {} : {to},
  withReason: false,
});
const reasoned = (label: string, verb: string): Choice => ({
  label,
  verb,
  body: {},
  withReason: true,
});

function choicesFor({kind, name, status}: OrdersProps): readonly Choice[] {
  if (kind === 'node') {
    const node = status.nodes[name];
    return [
      node?.drained ? plain('Undrain', 'undrain') : reasoned('Drain', 'drain'),
      node?.frozen ? plain('Unfreeze', 'unfreeze') : reasoned('Freeze', 'freeze'),
    ];
  }
  const service = status.services[name];
  if (service === undefined) return [];
  const isFrozen = Object.values(service.instances).some(({state}) => state.startsWith('FROZEN'));
  const others = service.nodes.filter(
    (node) => node !== service.owner && !isGone(status.nodes[node]?.state),
  );
  const isCloneUp = (service.flex?.up ?? 0) > 0;
  return [
    ...(service.owner === null
      ? [isCloneUp ? plain('Restart each instance', 'restart') : plain('Start', 'start')]
      : others.map((node) => plain(`Switch to ${node}`, 'switch', node))),
    isFrozen ? plain('Unfreeze', 'unfreeze') : reasoned('Freeze', 'freeze'),
  ];
}

/**
 * The HTTP status with which the server refuses a command that needs a confirmation. To confirm,
 * send the same request again with `confirm: true`.
 */
const needsConfirm = 428;

interface Answered {
  readonly choice: Choice;
  readonly reply: Reply;
}

const confirmed = (choice: Choice): Choice => ({
  ...choice,
  body: {...choice.body, confirm: true},
});

export function Orders(props: OrdersProps): JSX.Element {
  const [choice, setChoice] = useState<Choice | null>(null);
  const [preview, setPreview] = useState<Answered | null>(null);
  const [result, setResult] = useState<Answered | null>(null);
  const [busy, setBusy] = useState(false);
  const send = async ({verb, body}: Choice, dryRun: boolean): Promise<Reply> => {
    setBusy(true);
    const path = `/v1/${props.kind}s/${encodeURIComponent(props.name)}/${verb}`;
    const reply = await order(path, dryRun ? {...body, dryRun} : body);
    setBusy(false);
    return reply;
  };
  const show = async (wanted: Choice): Promise<void> => {
    setResult(null);
    setPreview({choice: wanted, reply: await send(wanted, true)});
  };
  const begin = (wanted: Choice): void => {
    setChoice(wanted);
    setPreview(null);
    setResult(null);
    if (!wanted.withReason) void show(wanted);
  };
  const run = async ({choice: wanted}: Answered): Promise<void> => {
    setPreview(null);
    setResult({choice: wanted, reply: await send(wanted, false)});
    props.done();
  };
  const refused = (preview ?? result)?.reply.status === needsConfirm ? (preview ?? result) : null;
  return (
    <section class="orders">
      <h3>Commands</h3>
      <Choices all={choicesFor(props)} chosen={choice} choose={begin} disabled={busy} />
      {choice?.withReason === true && preview === null && result === null && (
        <ReasonForm
          preview={(body) => void show({...choice, body: {...choice.body, ...body}})}
          disabled={busy}
        />
      )}
      {preview !== null && (
        <Outcome
          title="Preview (nothing has been changed yet)"
          reply={preview.reply}
          retry={() => show(preview.choice)}
        >
          <button type="button" class="go" disabled={busy} onClick={() => void run(preview)}>
            {preview.choice.label} now
          </button>
        </Outcome>
      )}
      {result !== null && <Outcome title="Completed" reply={result.reply} />}
      {refused !== null && (
        <button type="button" disabled={busy} onClick={() => void show(confirmed(refused.choice))}>
          Confirm and show the preview
        </button>
      )}
      {busy && <p role="status">Waiting for {props.status.node} to respond ...</p>}
    </section>
  );
}

interface ChoicesProps {
  readonly all: readonly Choice[];
  readonly chosen: Choice | null;
  readonly choose: (choice: Choice) => void;
  readonly disabled: boolean;
}

function Choices({all, chosen, choose, disabled}: ChoicesProps): JSX.Element {
  return (
    <div class="choices">
      {all.map((one) => (
        <button
          key={one.label}
          type="button"
          disabled={disabled}
          aria-pressed={chosen?.label === one.label}
          onClick={() => choose(one)}
        >
          {one.label}
        </button>
      ))}
    </div>
  );
}

interface ReasonFormProps {
  readonly preview: (body: Readonly<Record<string, string>>) => void;
  readonly disabled: boolean;
}

function ReasonForm({preview, disabled}: ReasonFormProps): JSX.Element {
  const [why, setWhy] = useState('');
  const [end, setEnd] = useState('2h');
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        preview({...(why === '' ? {} : {why}), ...(end === '' ? {} : {for: end})});
      }}
    >
      <label>
        Reason
        <input value={why} onInput={(event) => setWhy(event.currentTarget.value)} />
      </label>
      <label>
        Duration
        <select value={end} onChange={(event) => setEnd(event.currentTarget.value)}>
          <option value="30m">30 minutes</option>
          <option value="2h">2 hours</option>
          <option value="8h">8 hours</option>
          <option value="2d">2 days</option>
          <option value="">until an operator ends it</option>
        </select>
      </label>
      <button type="submit" disabled={disabled}>
        Preview
      </button>
    </form>
  );
}

interface OutcomeProps {
  readonly title: string;
  readonly reply: Reply;
  readonly retry?: () => Promise<void>;
  readonly children?: JSX.Element;
}

interface Step {
  readonly title: string;
  readonly text: string;
}

/**
 * Returns the heading for a command's result. A missing response is shown as "No response" rather
 * than "Failed", because the command may have been executed anyway.
 */
function titleOf(status: number, title: string): string {
  if (status === 200) return title;
  if (status === 202) return 'Still in progress';
  if (status === 0 || status === 504) return 'No response. Check the status before you try again.';
  return status >= 500 ? 'Failed' : 'Refused';
}

function Outcome({title, reply, retry, children}: OutcomeProps): JSX.Element {
  const {steps, loss} = (reply.body ?? {}) as {steps?: readonly Step[]; loss?: readonly string[]};
  const isGood = reply.status === 200 || reply.status === 202;
  return (
    <div class={`outcome ${isGood ? '' : 'refused'}`} role="status">
      <h4>{titleOf(reply.status, title)}</h4>
      {loss?.map((text) => (
        <p key={text} class="bad">
          {text}
        </p>
      ))}
      {steps?.map((step) => (
        <div key={step.title}>
          <b>{step.title}</b>
          <pre>{step.text}</pre>
        </div>
      )) ?? <p>{errorOf(reply)}</p>}
      {reply.status === 401 && retry !== undefined && <TokenForm done={() => void retry()} />}
      {isGood && children}
    </div>
  );
}

/** The form for entering a token. The browser keeps the token until this tab is closed. */
export function TokenForm({done}: {readonly done: () => void}): JSX.Element {
  const [text, setText] = useState('');
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        token.set(text);
        done();
      }}
    >
      <label>
        Token
        <input
          type="password"
          autocomplete="off"
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      <button type="submit">Use this token</button>
      <p class="hint">
        To create a token, run this command on a node:{' '}
        <code>ha web token add YOUR-NAME --role operate</code>
      </p>
    </form>
  );
}

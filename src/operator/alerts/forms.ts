/** The JSON that a webhook gets, in the format that its receiver expects. */

import type {WebhookWay} from '../../config/options/alert.ts';
import {textOf, titleOf, type Message} from './message.ts';

type Json = string | number | boolean | null | readonly Json[] | {readonly [key: string]: Json};

export function bodyOf(form: WebhookWay['form'], message: Message, key: string | null): Json {
  switch (form) {
    case 'json':
      return plain(message);
    case 'slack':
      return chat(message);
    case 'teams':
      return card(titleOf(message), textOf(message));
    case 'pagerduty':
      return incident(message, key);
  }
}

/** Returns the request body for the webhook format `json`. Templates can use the same fields. */
function plain(message: Message): Readonly<Record<string, Json>> {
  const {what, id, ids, cluster, teller, cause, others, sinceMs, nowMs, events} = message;
  return {
    state: what,
    id,
    ids,
    cluster,
    severity: cause.severity,
    kind: cause.kind,
    service: cause.service,
    node: cause.node,
    others,
    title: titleOf(message),
    sentence: cause.sentence,
    proof: cause.proof,
    commands: cause.commands,
    since: new Date(sinceMs).toISOString(),
    at: new Date(nowMs).toISOString(),
    teller,
    events,
    text: textOf(message),
  };
}

/** Slack and its relatives read `<!channel>` and `@channel` as mentions. U+200B has no width. */
const forChat = (text: string): string =>
  text
    .replaceAll(/&(?=#?\w+;)/g, '&amp;')
    .replaceAll(/<([^<>]*)>/g, '<$1&gt;')
    .replaceAll('<', '&lt;')
    .replaceAll(/(?<![a-z\d])@/gi, '@\u200B')
    .replaceAll(/`(?=`)|\](?=\()/g, '$&\u200B');

/** The text is an attachment, because Mattermost ignores the blocks of Slack. */
function chat(message: Message): Json {
  const title = titleOf(message);
  const fence = '```';
  const text = `${fence}\n${forChat(textOf(message)).slice(0, 2_900).toWellFormed()}\n${fence}`;
  const header = {
    type: 'plain_text',
    text: title
      .replace(/^(?=.{151})(.{1,146}) .*$/s, '$1 ...')
      .slice(0, 150)
      .toWellFormed(),
  };
  return {
    text: forChat(title),
    blocks: [{type: 'header', text: header}],
    attachments: [{fallback: forChat(title), text, mrkdwn_in: ['text']}],
  };
}

/**
 * Returns an Adaptive Card for Microsoft Teams. The text is in `TextRun` elements, because Teams
 * would read the text of a `TextBlock` as Markdown.
 */
function card(title: string, text: string): Json {
  const paragraph = (words: string, more: Readonly<Record<string, Json>>): Json => ({
    type: 'RichTextBlock',
    inlines: [{type: 'TextRun', text: words, ...more}],
  });
  const lines = text.split('\n').filter((line) => line !== '');
  return {
    type: 'message',
    attachments: [
      {
        contentType: 'application/vnd.microsoft.card.adaptive',
        content: {
          type: 'AdaptiveCard',
          version: '1.4',
          body: [
            paragraph(title, {weight: 'Bolder'}),
            ...lines.map((line) => paragraph(line, {size: 'Small'})),
          ],
        },
      },
    ],
  };
}

function incident(message: Message, key: string | null): Json {
  const {what, id, cluster, cause, teller} = message;
  const severity = {critical: 'critical', warning: 'warning', note: 'info'}[cause.severity];
  const details = plain(message);
  return {
    routing_key: key,
    event_action: what === 'clear' ? 'resolve' : 'trigger',
    dedup_key: `${cluster}/${id}`,
    payload: {
      summary: titleOf(message).slice(0, 1_024),
      source: cause.service ?? cause.node ?? teller,
      severity,
      custom_details: details,
    },
  };
}

/**
 * Replaces `{title}`, `{text}` and the other fields in the strings of a template. The result is
 * always valid JSON. Throws if the template is not JSON.
 */
export function filled(template: string, message: Message, key: string | null): Json {
  const fields: Readonly<Record<string, Json>> = {...plain(message), password: key};
  const fill = (value: Json): Json => {
    if (typeof value === 'string') {
      return value.replaceAll(/\{(\w+)\}/g, (word, name: string) =>
        Object.hasOwn(fields, name) ? wordOf(fields[name]!) : word,
      );
    }
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return (value as readonly Json[]).map(fill);
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, fill(one)]));
  };
  return fill(JSON.parse(template) as Json);
}

function wordOf(value: Json): string {
  if (Array.isArray(value)) return value.map(String).join('\n');
  if (value === null) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

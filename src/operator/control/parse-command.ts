/** The fields of the command in a request. `Command` says what they mean. */

import type {Command, On} from '../../state/commands.ts';
import {durationMsMax} from '../../base/common/duration.ts';
import {nameCharsMax} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {selectorCharsMax} from '../../base/common/selection.ts';
import {
  cases,
  count,
  flag,
  node,
  object,
  optional,
  orNull,
  service,
  text,
} from '../../base/common/fields.ts';
import {acceptedCharsMax} from './text-limits.ts';
import type {Field} from '../../base/common/fields.ts';

/**
 * The longest maintenance time for `ha daemon stop --keep`, ms. During this time the other nodes do
 * not take over. The limit ensures that a forgotten maintenance does not block takeovers forever.
 */
const keepMsMax = 86_400_000;

const acceptsLoss = optional(flag);
const force = optional(flag);
const on = optional<On>((value, place) =>
  text(nameCharsMax)(value, place) === '*' ? '*' : node(value, place),
);
const selector = orNull(text(selectorCharsMax));
const select = optional(
  object({rid: selector, tags: selector, subset: selector, upto: selector, downto: selector}),
);
const scope = object({kind: cases({service: {service}, node: {}, cluster: {}})});

/**
 * Despite its name, `untilMs` is still a duration here, because the client does not know the
 * daemon's clock. `date-freeze.ts` later converts it to a point in time, and fills in who ordered
 * the freeze and when.
 */
const freeze = object({
  by: text(limits.running.whyChars.most),
  why: text(limits.running.whyChars.most),
  since: text(40),
  untilMs: orNull(count(0, durationMsMax)),
  until: orNull(text(40)),
});

const verbs = {
  'start': {service, select, force, accepted: optional(text(acceptedCharsMax))},
  'stop': {service, select, force},
  'restart': {service, select, force},
  'switch': {service, to: orNull(node), force, acceptsLoss},
  'takeover': {service},
  'freeze': {scope, freeze, on},
  'unfreeze': {scope, on},
  'freeze-stop': {service, freeze, force, on},
  'freeze-start': {service, freeze, force},
  'clear': {service, confirmStopped: flag},
  'declare': {service, running: flag},
  'drain': {freeze, on, acceptsLoss},
  'undrain': {on},
  'confirm-dead': {node, on},
  'fence': {node},
  'reset-medium': {medium: text(2 * nameCharsMax)},
  'probe': {service},
  'shutdown': {keep: flag, keepMs: count(0, keepMsMax), ifReady: optional(flag), acceptsLoss},
};

export const command: Field<Command> = object({verb: cases(verbs)});

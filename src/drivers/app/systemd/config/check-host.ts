/** Checks `[systemd#N]` on this host, with the data that systemd reports about the units. */

import {durationMsMax, formatDuration} from '../../../../base/common/duration.ts';
import type {Report} from '../../../../config/findings/findings.ts';
import type {HostFacts, UnitFact} from '../../../../config/host-facts.ts';
import type {ResourceBase} from '../../../../config/declare/base.ts';

export const unitProperties = [
  'Id',
  'LoadState',
  'UnitFileState',
  'Type',
  'RemainAfterExit',
  'TimeoutStartUSec',
  'TimeoutStopUSec',
] as const;

/** Parses the output of `systemctl show`, which has one block per unit, in the order of `units`. */
export function readUnitFacts(
  units: readonly string[],
  output: string,
): ReadonlyMap<string, UnitFact> {
  const blocks = output.split(/\n\n+/).map((block) => block.trim());
  const facts = new Map<string, UnitFact>();
  for (const [index, unit] of units.entries()) {
    const lines = (blocks[index] ?? '').split('\n');
    const text = (key: (typeof unitProperties)[number]): string =>
      lines.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1) ?? '';
    if (text('LoadState') === '') continue;
    facts.set(unit, {
      load: text('LoadState'),
      file: text('UnitFileState'),
      type: text('Type'),
      remains: text('RemainAfterExit') === 'yes',
      startMs: spanMs(text('TimeoutStartUSec')),
      stopMs: spanMs(text('TimeoutStopUSec')),
    });
  }
  return facts;
}

const unitMs: Readonly<Record<string, number>> = {
  us: 0.001,
  ms: 1,
  s: 1_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
  month: 2_629_800_000,
  y: 31_557_600_000,
};

/** Parses `1min 30s` (systemd.time(7)). Returns null for `infinity` and for invalid text. */
export function spanMs(text: string): number | null {
  if (!/^(?:\d+(?:\.\d+)?(?:us|ms|s|min|h|d|w|month|y) ?)+$/.test(text)) return null;
  let totalMs = 0;
  for (const [, count, unit = ''] of text.matchAll(/(\d+(?:\.\d+)?)([a-z]+)/g)) {
    totalMs += Number(count) * (unitMs[unit] ?? 0);
  }
  return totalMs <= durationMsMax ? Math.round(totalMs) : null;
}

type Unit = ResourceBase & {readonly unit: string};

export function checkUnits(resources: readonly Unit[], {units}: HostFacts, report: Report): void {
  for (const resource of resources) {
    const fact = units?.get(resource.unit);
    if (fact !== undefined) checkUnit(resource, fact, report);
  }
}

/** In these states of the unit file, systemd starts the unit at boot (systemctl(1), is-enabled). */
const enabled = ['enabled', 'enabled-runtime', 'linked-runtime-enabled'];

function checkUnit(resource: Unit, fact: UnitFact, report: Report): void {
  const {unit, place, rid} = resource;
  if (fact.load === 'masked') {
    const message = `${rid}: ${unit} is masked, so it cannot start`;
    report('HA_CONF_UNIT_MASKED', place, message, `Run "systemctl unmask ${unit}".`);
    return;
  }
  if (fact.load !== 'loaded') {
    const message = `${rid}: systemd cannot load ${unit} (${fact.load})`;
    report('HA_CONF_UNIT_MISSING', place, message);
    return;
  }
  if (enabled.includes(fact.file) && !resource.standby) {
    const message =
      `${rid}: ${unit} is enabled, so systemd starts it at boot even ` +
      `if the service runs on another node`;
    report('HA_CONF_UNIT_ENABLED', place, message, `Run "systemctl disable ${unit}".`);
  }
  if (fact.type === 'oneshot' && !fact.remains) {
    const setting = 'Type=oneshot without RemainAfterExit';
    const message =
      `${rid}: ${unit} has ${setting}, ` +
      'so systemd reports it as inactive as soon as its start command has finished';
    report('HA_CONF_UNIT_ONESHOT', place, message);
  }
  checkTimeout(resource, ['start', fact.startMs, resource.startMs], report);
  checkTimeout(resource, ['stop', fact.stopMs, resource.stopMs], report);
}

function checkTimeout(
  {rid, unit, place}: Unit,
  [verb, theirMs, ourMs]: readonly ['start' | 'stop', number | null, number],
  report: Report,
): void {
  if (theirMs === null || ourMs > theirMs) return;
  const theirs = formatDuration(theirMs);
  const found = `${verb}_timeout (${formatDuration(ourMs)})`;
  const message = `${rid}: ${found} must be longer than systemd's timeout for ${unit} (${theirs})`;
  report('HA_CONF_UNIT_TIMEOUT', place, message);
}

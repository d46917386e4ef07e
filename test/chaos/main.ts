/**
 * `npm run tool -- chaos`: real daemons on nodes of the harness, under faults and orders by chance. A seed
 * draws the same troubles each time; what comes of them depends on the machine too, so a finding
 * keeps everything that was said. Exit 1 where something was found.
 */

import {writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {parseArgs} from 'node:util';
import {Chance} from '../../src/base/common/chance.ts';
import {startCluster, type Cluster} from '../cluster/harness/cluster.ts';
import {clusterObstacle} from '../cluster/harness/obstacle.ts';
import {Pair, serviceName} from '../cluster/kit/pair.ts';
import {builtVersion} from '../upgrade/version.ts';
import {Hands} from './hands.ts';
import {FaultyMedium} from './medium/faulty-medium.ts';
import {linesOf, verdictOf, withReplays, type Findings, type Verdict} from './overlaps.ts';
import {playPostgresql} from './postgresql/play.ts';
import {postgresqlStages} from './postgresql/stages.ts';
import {cutIfPromised, playRound, settle, untilPointsAt} from './round.ts';
import {claimedAddress, stages, variants, type ChaosStage} from './stages.ts';
import {Totals} from './totals.ts';
import {writtenResources, Writes} from './writes/writes.ts';

const roundsPerCluster = 10;

const {values} = parseArgs({
  options: {
    stage: {type: 'string', default: 'disk'},
    from: {type: 'string', default: '1'},
    seeds: {type: 'string', default: '10'},
    rounds: {type: 'string', default: '100'},
    parallel: {type: 'string', default: '1'},
    old: {type: 'string'},
    short: {type: 'boolean', default: false},
  },
});
const oldProgram = values.old === undefined ? null : join(await builtVersion(values.old), 'bin/ha');
const totals = new Totals();
// A watchdog of a machine that is gone would keep the process alive.
process.exit(await main());

async function main(): Promise<number> {
  const stage = stages.find(({name}) => name === values.stage);
  const database = postgresqlStages.find(({name}) => name === values.stage);
  const names = [...stages, ...postgresqlStages].map(({name}) => name);
  const isKnown = names.includes(values.stage);
  const wrong = isKnown ? clusterObstacle() : `--stage expected one of ${names.join(', ')}`;
  if (wrong !== null) {
    process.stderr.write(`chaos: ${wrong}\n`);
    return 2;
  }
  const from = Number(values.from);
  // With PostgreSQL a seed is one round.
  const length = Number(database === undefined ? values.seeds : values.rounds);
  const seeds = Array.from({length}, (_, index) => from + index).values();
  const players = Array.from({length: Number(values.parallel)}, async () => {
    if (stage === undefined) await playPostgresql(database!, seeds, totals);
    else for (const seed of seeds) await playSeed(stage, seed);
  });
  await Promise.all(players);
  process.stdout.write(totals.text());
  return totals.hasFailed ? 1 : 0;
}

async function playSeed(stage: ChaosStage, seed: number): Promise<void> {
  const verdicts = await withReplays((attempt) => playOnce(stage, seed, attempt));
  if (verdicts.includes('excused')) totals.excused.push(seed);
  if (verdicts.includes('failed')) totals.failed.push(seed);
}

async function playOnce(stage: ChaosStage, seed: number, attempt: number): Promise<Verdict> {
  const said: string[] = [];
  const say = (text: string): void => {
    said.push(text);
    process.stdout.write(`${seed}: ${text}\n`);
  };
  // Only a service that can be suspended has the short lease.
  const variant = variants[seed % variants.length || Number(values.short)]!;
  // Each variant is played with either node as the old one.
  const name = `node${(Math.floor(seed / variants.length) % 2) + 1}`;
  const old = oldProgram === null ? null : {name, program: oldProgram};
  say(`${stage.name}, ${variant.name}${old === null ? '' : `, ${name} runs ${values.old}`}`);
  const options = {
    ...stage.options,
    ...variant.options,
    smallState: true,
    ...(values.short && {dead: '2750ms'}),
  };
  const cluster = await startCluster(options);
  await stage.prepare?.(cluster);
  const medium = stage.medium === undefined ? null : await FaultyMedium.plug(cluster, stage.medium);
  const resources = [...(options.resources ?? []), ...writtenResources(cluster.shared)];
  if (stage.hasPointer) resources.push(...claimedAddress(cluster.shared));
  // A link that fails in every round would soon count again only after a minute.
  // An older version delays its second takeover, and does not tell the node that promises it.
  const undamped = old === null ? [] : ['damping = 0'];
  const short = values.short ? ['lease = short'] : [];
  const settings = [...(options.settings ?? []), 'hold_down = 2s', ...undamped, ...short];
  const pair = new Pair(cluster, {...options, resources, settings, behaviour: {hasPulse: true}});
  const hands = new Hands(pair, await Writes.begin(cluster), old, medium);
  const findings = await play(hands, {stage, chance: new Chance(seed), say});
  const found = linesOf(findings);
  await totals.addCluster(hands);
  medium?.addTo(totals);
  const kept = found.length === 0 ? [] : [...said, ...found, ...recordsOf(hands, cluster)];
  const stalls = await cluster.close();
  const verdict = verdictOf(findings, stalls);
  if (verdict === 'passed') return verdict;
  const path = join(tmpdir(), `ha-chaos-${stage.name}-${seed}-${attempt}.txt`);
  writeFileSync(path, kept.join('\n'));
  say(`FOUND: ${found.join('\n')}\nkept in ${path}`);
  for (const {atMs, lengthMs} of stalls) {
    say(`the test machine stalled from ${(atMs - lengthMs) / 1_000} s to ${atMs / 1_000} s`);
  }
  if (verdict === 'excused') say('a stall explains each overlap, so this run does not count');
  return verdict;
}

/** Plays the rounds of one seed, and stops after the first round that has a finding. */
async function play(
  hands: Hands,
  how: {
    readonly stage: ChaosStage;
    readonly chance: Chance;
    readonly say: (text: string) => void;
  },
): Promise<Findings> {
  const findings = (...more: readonly string[]): Findings => ({
    overlaps: hands.writes.overlaps(),
    others: [...hands.findings, ...hands.writes.faults(), ...more],
  });
  try {
    let owner = await settle(hands);
    for (let round = 0; round < roundsPerCluster; round += 1) {
      totals.rounds += 1;
      await playRound({...how, hands, owner}, how.say);
      const mendedMs = performance.now();
      owner = await settle(hands);
      how.say(`well on ${owner} after ${((performance.now() - mendedMs) / 1_000).toFixed(1)} s`);
      if (how.stage.hasPointer) await untilPointsAt(hands, owner);
      const found = findings();
      if (linesOf(found).length > 0) return found;
    }
    const isCut = await cutIfPromised(hands, owner);
    how.say(isCut ? `the promised takeover from ${owner} took place` : 'no takeover was promised');
    await settle(hands);
    const found = findings();
    if (linesOf(found).length > 0) return found;
    how.say(`${hands.writes.acknowledged} writes were acknowledged, and all are there once`);
    return found;
  } catch (error) {
    const seen = hands.names.filter((name) => hands.isOn(name));
    const asked = seen.map(async (name) => {
      const answer = await hands.pair.ha(name, 'explain', serviceName).catch(() => null);
      return `---- for ${name}\n${answer?.stdout ?? ''}`;
    });
    return findings(String(error), ...(await Promise.all(asked)));
  }
}

/** What the service noted of itself, and all that the nodes printed. */
function recordsOf({pair}: Hands, {nodes}: Cluster): readonly string[] {
  return [
    ...pair.service.entries().map(({atS, node, what}) => `${atS} ${node} ${what}`),
    ...nodes.flatMap((node) =>
      node.logs().map(({name, text}) => `---- ${node.name}: ${name}\n${text}`),
    ),
  ];
}

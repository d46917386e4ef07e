/**
 * model/ownership.pml: with the rules of ownership no state has two owners or a wrong epoch, each
 * planted change of a rule is found, and so is each limit that docs/internals/safety-evidence.md
 * admits.
 */

import {beforeEach, describe, expect, test} from 'vitest';
import {ifLong} from '../suite/long.ts';
import {plantedNames, search, spinObstacle} from './spin.ts';

const noLease = ['ENDINGS', 'NO_LEASE'];
const endings = ['ENDINGS', 'BOOTS=1'];
const endingsAlone = [...noLease, 'BOOTS=4'];
const epochs = ['EPOCHS', 'BOOTS=1'];
const handOver = ['HAND_OVER', 'BOOTS=1'];
const reload = ['RELOAD', 'BOOTS=0'];
const suspension = [...epochs, 'SUSPEND', 'EPOCH_MAX=3'];

const sound: readonly (readonly [string, readonly string[]])[] = [
  ['endings beside a lease', endings],
  ['endings without a lease', endingsAlone],
  ['epochs with a lease', epochs],
  ['epochs with endings', [...noLease, 'EPOCHS', 'BOOTS=1']],
  ['a hand-over', handOver],
  ['any change of configuration', reload],
  ['a suspension', suspension],
];

/** The search in which each planted change is found, and what it breaks. */
const planted: readonly (readonly [string, readonly string[], string])[] = [
  ['NO_VETO', endings, 'twoOwners'],
  ['LEASE_IS_NO_SIGN', endings, 'twoOwners'],
  ['VETO_PASSES', endings, 'twoOwners'],
  ['ANY_LIFE', endingsAlone, 'twoOwners'],
  ['NEVER_OUTDATED', endings, 'twoOwners'],
  ['NEVER_OUTDATED', endingsAlone, 'twoOwners'],
  ['QUICK_BOOT', endings, 'twoOwners'],
  ['NO_LEAP', epochs, 'epochNotHigher'],
  ['OWN_EPOCH', epochs, 'epochNotHigher'],
  ['ANY_EPOCH', epochs, 'epochSinks'],
  ['EPOCH_NOT_SAVED', epochs, 'epochSinks'],
  ['EARLY_HAND_OVER', handOver, 'twoOwners'],
  ['UNCONFIRMED_STOP', handOver, 'twoOwners'],
  ['OWN_CONFIGURATION', reload, 'twoOwners'],
  ['EARLY_USE', reload, 'twoOwners'],
  ['AT_ONCE', [...reload, 'CHANGE=MEDIA'], 'twoOwners'],
  ['AT_ONCE', [...reload, 'CHANGE=FROM_LEASE'], 'twoOwners'],
  ['NO_PERMIT', suspension, 'twoOwners'],
  ['NO_RIGHT', suspension, 'twoOwners'],
  ['ANY_FRAME', suspension, 'twoOwners'],
  ['LASTING_ACK', suspension, 'twoOwners'],
  ['EPOCH_ALONE', suspension, 'twoOwners'],
  ['EPOCH_UNREAD', suspension, 'staleResumed'],
  ['NO_CLAIM', suspension, 'staleResumed'],
  ['EARLY_READ', suspension, 'twoOwners'],
  ['OUT_IS_ENOUGH', suspension, 'staleResumed'],
];

/** What the rules of the daemon do not prevent. */
const limits: readonly (readonly [string, readonly string[], string])[] = [
  ['a confirmed node that comes back unheard', [...endings, 'COMES_BACK_UNHEARD'], 'twoOwners'],
  ['a takeover that was never heard of', [...epochs, 'ALL_EPOCHS'], 'epochNotHigher'],
];

const timeout = 240_000;

describe('the model of ownership', () => {
  beforeEach(({skip}) => {
    const obstacle = spinObstacle();
    if (obstacle !== null) skip(obstacle);
  });

  test.each(sound)('%s: no rule is broken, and every step is taken', {timeout}, (_, defines) => {
    const found = search('ownership', defines, '-O1');
    expect(found).toMatchObject({violated: null, complete: true, untaken: []});
  });

  test.each(ifLong(planted))('notices %s in %j', {timeout}, (name, defines, broken) => {
    expect(search('ownership', [...defines, name], '-O0').violated).toContain(broken);
  });

  test.each(ifLong(limits))('finds the known limit: %s', {timeout}, (_, defines, broken) => {
    expect(search('ownership', defines, '-O0').violated).toContain(broken);
  });

  test('tells a step that is never taken', {timeout}, () => {
    // Without a boot no confirmation is from an earlier one.
    expect(search('ownership', ['ENDINGS', 'BOOTS=0'], '-O0').untaken).toHaveLength(1);
  });

  test('every planted change of the model is tried', () => {
    expect(new Set(plantedNames('ownership'))).toEqual(new Set(planted.map(([name]) => name)));
  });
});

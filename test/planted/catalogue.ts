/** All planted defects, by what they break. */

import {clients} from './clients.ts';
import type {Defect} from './defect.ts';
import {copies} from './copies.ts';
import {endings} from './endings.ts';
import {fencing} from './fencing.ts';
import {guard} from './guard.ts';
import {media} from './media.ts';
import {memory} from './memory.ts';
import {relatives} from './relatives.ts';
import {rights} from './rights.ts';
import {rollback} from './rollback.ts';
import {files} from './shell/files.ts';
import {growth} from './shell/growth.ts';
import {healthSlips} from './shell/health.ts';
import {atLimits} from './shell/limits.ts';
import {orders} from './shell/orders.ts';
import {processes} from './shell/processes.ts';
import {programs} from './shell/programs.ts';
import {requests} from './shell/requests.ts';
import {resources} from './shell/resources.ts';
import {shortLease} from './short-lease.ts';
import {starts} from './starts.ts';
import {takeovers} from './takeovers.ts';
import {things} from './things.ts';
import {verdicts} from './verdicts.ts';
import {words} from './words.ts';

export const catalogue: readonly Defect[] = [
  ...verdicts,
  ...takeovers,
  ...starts,
  ...clients,
  ...memory,
  ...rights,
  ...shortLease,
  ...media,
  ...guard,
  ...words,
  ...fencing,
  ...rollback,
  ...endings,
  ...relatives,
  ...things,
  ...copies,
  ...files,
  ...growth,
  ...healthSlips,
  ...atLimits,
  ...orders,
  ...processes,
  ...programs,
  ...requests,
  ...resources,
];

/** A trial for every row of the table of limits: one that is missing does not compile. */

import type {limits} from '../../src/base/common/limit-table.ts';
import type {Edge} from './edge.ts';
import {clusterEdges} from './edges/cluster.ts';
import {fileEdges} from './edges/files.ts';
import {runningEdges} from './edges/running.ts';
import {serviceEdges} from './edges/service.ts';

export const edges: Readonly<Record<keyof typeof limits, Readonly<Record<string, Edge>>>> = {
  cluster: clusterEdges,
  files: fileEdges,
  service: serviceEdges,
  running: runningEdges,
};

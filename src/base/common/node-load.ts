/** The load of a node, with the two numbers that OpenSVC uses to choose a node for a service. */

export interface NodeLoad {
  /**
   * The 15-minute load average in steps of 0.5, rounded down: 1.7 is 3 steps. The rounding keeps
   * small changes in load from reordering the nodes.
   */
  readonly steps: number;
  /** 0 to 100. A higher number means more free CPU time, memory and swap space. */
  readonly score: number;
}

export interface LoadFigures {
  /** Load average of the last 15 minutes. */
  readonly average: number;
  /** The part of the memory that is available to programs, 0 to 1. */
  readonly memoryFree: number;
  /** The free part of the swap space, 0 to 1. It is 1 if there is no swap space. */
  readonly swapFree: number;
}

const stepsPerUnit = 2;
const stepsMax = 0xffff;

/** Converts `steps` back to a load average, which is a multiple of 0.5. */
export function averageOf({steps}: NodeLoad): number {
  return steps / stepsPerUnit;
}

/** Computes the score as OpenSVC 2 does. */
export function nodeLoad({average, memoryFree, swapFree}: LoadFigures): NodeLoad {
  const idle = 100 / Math.max(average, 1);
  const score = (idle + 100 + 100 * memoryFree + 2 * (100 + 100 * swapFree)) / 7;
  return {
    steps: Math.min(stepsMax, Math.floor(average * stepsPerUnit)),
    score: Math.min(100, Math.floor(score)),
  };
}

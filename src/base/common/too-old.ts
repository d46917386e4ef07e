/** Refuses a node whose release cannot share a cluster with this one (docs/upgrade.md). */
export function tooOldText(node: string): string {
  return (
    `${node} runs release 0.5 or older, which cannot share a cluster with this one. ` +
    upgradeStep(node)
  );
}

/** Says what an operator must do about such a node. */
export function upgradeStep(node: string): string {
  return `Upgrade ${node} to 0.6 first, one release at a time`;
}

/** Returns true if a version such as `0.5.0` belongs to such a release. */
export function isTooOldVersion(version: string): boolean {
  return /^0\.[0-5]\./.test(version);
}

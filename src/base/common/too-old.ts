/** The refusal for a node whose release is no neighbour of this one (docs/upgrade.md). */
export function tooOldText(node: string): string {
  return (
    `${node} runs release 0.4 or older, which cannot share a cluster with this one. ` +
    `Upgrade ${node} to 0.5 first, one release at a time`
  );
}

/** Says what has failed how often on a node, and what comes next. */

import {formatDuration} from '../../base/common/duration.ts';
import {plural} from '../../base/common/plural.ts';
import type {LocalInstanceView, RepairView} from '../../state/view-local-instance.ts';

const nextTexts: Readonly<Record<RepairView['next'], string>> = {
  restart: 'it is restarted',
  switch: 'the service moves',
  freezestop: 'the service is frozen and stopped',
  reboot: 'the node is rebooted',
  crash: 'the node is reset',
  none: 'it is only reported',
};

export function repairSentences(local: LocalInstanceView | null): readonly string[] {
  return (local?.repairs ?? []).map((one) => {
    const {rid, failedChecks, failedChecksMax, restarts, restartsMax, forgetMs} = one;
    const isFailed = failedChecks >= failedChecksMax;
    const checks = isFailed
      ? `${plural(failedChecks, 'failed check')} in a row`
      : `${failedChecks} of ${failedChecksMax} checks in a row have failed`;
    const seconds = Math.ceil((forgetMs ?? 0) / 1_000);
    const fades = forgetMs === null ? '' : `, forgotten in ${formatDuration(seconds * 1_000)}`;
    const past = [
      ...(failedChecks > 0 ? [checks] : []),
      ...(restarts > 0 ? [`${plural(restarts, 'restart')} of ${restartsMax}${fades}`] : []),
    ];
    const isStaying = local?.waiting?.reason === 'check-fails';
    const when = isStaying ? 'At intervals' : isFailed ? 'As a result' : 'At the next failure';
    const next = local?.freeze
      ? 'It is not repaired while the service is frozen'
      : `${when}, ${nextTexts[one.next]}`;
    return `${rid}: ${past.join('; ') || 'no recent restart'}. ${next}.`;
  });
}

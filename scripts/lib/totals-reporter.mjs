// A vitest reporter that writes the totals, and each failed or skipped test with its reason, to the
// file that HA_TEST_TOTALS names. scripts/lib/test.mjs prints them last and judges them. It also
// tells of a failure at once, shows the progress, and keeps the time of each file in the one that
// HA_TEST_TIMES names.

import {existsSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {dirname} from 'node:path';
import {say} from './process.mjs';

function nameOf(module, test) {
  return `${module.relativeModuleId}: ${test.fullName}`;
}

/**
 * A test that is skipped by a bare condition does not say why; most of those conditions are this
 * one.
 */
function unsaid() {
  return process.getuid?.() === 0 ? 'no reason given' : 'no reason given; this run is not root';
}

const reasonCharsMax = 600;

/** The first line of the first error, and the value that an assertion found, shortened. */
function errorOf(result) {
  const {message = 'no result', actual} = result.errors?.[0] ?? {};
  const [line] = message.split('\n');
  const found = actual === undefined ? '' : `; found: ${String(actual).replaceAll(/\s+/g, ' ')}`;
  return `${line}${found}`.slice(0, reasonCharsMax);
}

/** Lines of `SECONDS PROJECT FILE`, the longest first. Those of other files stay. */
function noteTime(path, module) {
  const {prepareDuration, collectDuration, duration} = module.diagnostic();
  const seconds = ((prepareDuration + collectDuration + duration) / 1_000).toFixed(1);
  const file = module.relativeModuleId;
  const before = existsSync(path) ? readFileSync(path, 'utf8').split('\n') : [];
  const lines = before.filter((line) => line !== '' && !line.endsWith(` ${file}`));
  lines.push(`${seconds} ${module.project.name} ${file}`);
  lines.sort((left, right) => Number.parseFloat(right) - Number.parseFloat(left));
  mkdirSync(dirname(path), {recursive: true});
  writeFileSync(path, `${lines.join('\n')}\n`);
}

const progressMs = 20_000;

export default class TotalsReporter {
  #done = 0;
  #progress;

  onTestRunStart(files) {
    // On a terminal vitest counts them itself.
    if (process.stdout.isTTY && process.env.CI === undefined) return;
    const beginMs = performance.now();
    const tell = () => {
      const seconds = Math.round((performance.now() - beginMs) / 1_000);
      say(`${this.#done} of ${files.length} test files are done after ${seconds} s`);
    };
    this.#progress = setInterval(tell, progressMs).unref();
  }

  onTestCaseResult(test) {
    const result = test.result();
    if (result.state === 'failed') {
      say(`fails: ${nameOf(test.module, test)} (${errorOf(result)})`);
    }
  }

  onTestModuleEnd(module) {
    this.#done += 1;
    const errors = module.errors();
    if (errors.length > 0) {
      say(`fails: ${module.relativeModuleId} (${errorOf({errors})})`);
    }
    const path = process.env.HA_TEST_TIMES;
    if (path !== undefined) {
      noteTime(path, module);
    }
  }

  onTestRunEnd(modules, unhandledErrors) {
    clearInterval(this.#progress);
    const totals = {passed: 0, failed: [], skipped: [], errors: unhandledErrors.length};
    for (const module of modules) {
      totals.errors += module.errors().length;
      for (const test of module.children.allTests()) {
        const result = test.result();
        if (result.state === 'passed') {
          totals.passed += 1;
        } else if (result.state === 'skipped') {
          const reason = result.note ?? unsaid();
          totals.skipped.push({name: nameOf(module, test), reason});
        } else {
          totals.failed.push({name: nameOf(module, test), reason: errorOf(result)});
        }
      }
    }
    const path = process.env.HA_TEST_TOTALS;
    if (path !== undefined) {
      writeFileSync(path, JSON.stringify(totals));
    }
  }
}

/** Slips in the order and durability of files that decide something. */

import type {Defect} from '../defect.ts';

const facts = {test: 'test/power-cut/facts.test.ts'};
const journal = {test: 'test/power-cut/journal.test.ts'};
const install = {test: 'test/power-cut/install.test.ts'};

export const files: readonly Defect[] = [
  {
    name: 'a damaged state counts as none',
    file: 'daemon/saved-state/facts-store.ts',
    find: "return {kind: 'corrupt', error, generation};",
    replace: "return {kind: 'missing'};",
    by: {test: 'test/daemon/saved-state/facts-store.test.ts'},
  },
  {
    name: 'a snapshot of the facts takes the place of the old one before it is on the disk',
    file: 'base/host/replace-file.ts',
    find: "if (sync !== 'nothing') await file.sync();",
    replace: "if (sync === 'all') await file.sync();",
    by: facts,
  },
  {
    name: 'a change of the facts is told before it is on the disk',
    file: 'daemon/saved-state/facts-store.ts',
    find: 'await log.handle.datasync();',
    replace: '',
    by: facts,
  },
  {
    name: 'a record counts before it is on the disk',
    file: 'journal/io/journal-file.ts',
    find: 'await handle.datasync();',
    replace: '',
    by: journal,
  },
  {
    name: 'a new file of the journal has no durable name',
    file: 'journal/io/journal-file.ts',
    find: 'if (this.#nameDoubtful) await syncDirectory(this.#options.directory);',
    replace: '',
    by: journal,
  },
  {
    name: 'what is left of a refused record stays behind the next one after two faults',
    file: 'journal/io/journal-file.ts',
    find: 'if (this.#doubtful) await handle.truncate(this.#goodBytes);',
    replace: '',
    by: journal,
  },
  {
    name: 'files that were asked back are installed after a crash',
    file: 'daemon/files/stage.ts',
    find: "advance(folder, list, 'remove');",
    replace: "advance(folder, list, list === 'back' ? 'later' : 'remove');",
    by: install,
  },
  {
    name: 'files are put in place before the note of it is durable',
    file: 'daemon/files/stage.ts',
    find: '  await syncDirectory(folder);\n}',
    replace: '}',
    by: install,
  },
  {
    name: 'what an installation put aside is lost with the power',
    file: 'daemon/files/stage.ts',
    find: 'await mapBounded(written, parallelMax, syncDirectory);',
    replace: "if (list !== 'back') await mapBounded(written, parallelMax, syncDirectory);",
    by: install,
  },
  {
    name: 'an edited file is empty after a power cut',
    file: 'base/host/replace-file.ts',
    find: "if (sync !== 'nothing') await file.sync();",
    replace: '',
    by: {test: 'test/power-cut/replace-file.test.ts'},
  },
  {
    name: 'files that were accepted are told to be kept before they are on the disk',
    file: 'base/host/replace-file.ts',
    find: "if (sync === 'all') await syncDirectory(dirname(path));",
    replace: '',
    by: {test: 'test/power-cut/accepted-files.test.ts'},
  },
  {
    name: 'a start goes by the files of another node',
    file: 'daemon/files/former-files.ts',
    find: 'if (accepted.node !== nodeName) return',
    replace: "if (accepted.node === '') return",
    by: {test: 'test/daemon/files/former-files.test.ts', title: 'of another name'},
  },
  {
    name: 'a service whose file was taken away is started by the former files',
    file: 'daemon/files/former-files.ts',
    find: "isRemoved(service) ? {...service, orchestrate: 'no', removed: true} : service,",
    replace: 'isRemoved(service) ? {...service} : service,',
    by: {test: 'test/daemon/files/former-files.test.ts', title: 'is not started again'},
  },
  {
    name: 'the silence of a node counts that may go by newer files',
    file: 'ownership/skew.ts',
    find: 'peer.isSkewed ||= peer.configReport === null;',
    replace: 'peer.isSkewed ||= false;',
    by: {test: 'test/engine/fencing/unheard-nodes.test.ts', title: 'never heard'},
  },
  {
    name: 'the old lease of a node counts that has decided for a change',
    file: 'ownership/skew.ts',
    find: 'report.digest !== engine.config.digest || report.hasDecided',
    replace: 'report.digest !== engine.config.digest',
    by: {test: 'test/sim/change.test.ts', title: 'lease node1'},
  },
  {
    name: 'a change goes in force before the other node knows of the decision',
    file: 'engine/change/change.ts',
    find: "proposal.isReady && haveAll('ready')",
    replace: 'proposal.decidedMs !== null',
    by: {test: 'test/sim/change.test.ts', title: 'survives cut'},
  },
];

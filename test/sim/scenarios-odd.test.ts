import {testScenarios} from './transcripts.ts';

testScenarios(1);

import {specialSeeds} from './fixed-seeds.ts';
import {testRanges} from './play-seeds.ts';

testRanges(specialSeeds);

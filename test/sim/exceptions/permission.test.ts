import {testNeeds} from './need.ts';
import {permission} from './permission.ts';

testNeeds(permission);

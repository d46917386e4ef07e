export {isApplyOp} from './apply-types.ts';

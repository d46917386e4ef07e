export {textOf} from '../os/linux/file-text.ts';

import {recipeTest} from './kit/recipe-test.ts';

const files = 'nfs://10.50.0.100/files';
const copy = (number: number): string => `nfs-cp $f '${files}/${number}?version=4'`;

/** Each number is the name of a file, which has as many bytes as its name. */
recipeTest('nfs', {
  service: 'nfs',
  watched: 'ganesha.nfsd',
  disks: {'/dev/disk/by-id/wwn-0x5000c500a1b2c3d4': 512},
  machines: {bmcs: true},
  write: (number) => [
    'sh',
    '-c',
    `f=$(mktemp) && printf ${number} >$f && ${copy(number)}; r=$?; rm $f; exit $r`,
  ],
  read: ['sh', '-c', `nfs-ls '${files}?version=4' | awk '$5 == length($NF) {print $NF}'`],
});

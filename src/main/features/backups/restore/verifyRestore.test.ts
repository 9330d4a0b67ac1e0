import { expect, it } from 'vitest'
import { findMountProblem } from './verifyRestore.ts'

const volume = (Name: string, Destination: string) => ({ Type: 'volume', Name, Destination })
const use = { volume: 'data', folder: '/var/lib/postgresql/data' }

it.each([
  ['at the data folder', [volume('data', use.folder), volume('wal', `${use.folder}/wal`)], true],
  ['above the data folder', [volume('data', '/var/lib/postgresql/')], true],
  [
    'hidden by an anonymous volume',
    [volume('data', '/var/lib/postgresql'), volume('a'.repeat(64), use.folder)],
    false,
  ],
  ['replaced by another volume', [volume('other', use.folder)], false],
  ['next to the data folder', [volume('data', '/var/lib/postgresql/archive')], false],
])('checks a restored volume that is %s', (_, mounts, isUsed) =>
  expect(findMountProblem(mounts, use) === null).toBe(isUsed),
)

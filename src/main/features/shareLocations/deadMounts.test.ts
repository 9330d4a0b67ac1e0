import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { findMounts } from './deadMounts.ts'
import { assertNoDeadNeighbors } from './relocationPlan.ts'

test('aborts no mount whose server also serves other mounts of the node', { tags: 'linux' }, () => {
  const input = [
    ['/volumes/own/_data', 1],
    ['/volumes/shared/_data', 2],
    ['/home', 2],
    ['/volumes/ow/_data', 3],
  ]
    .map(
      ([path, server]) =>
        `9 1 0:${server} / ${path} rw - nfs4 :/a rw,clientaddr=192.0.2.9,addr=192.0.2.${server}\n`,
    )
    .join('')
  expect(execFileSync('sh', ['-c', findMounts(['own', 'shared'])], { input, encoding: 'utf8' })).toBe(
    '0:1 /volumes/own/_data\n',
  )
})

test('the volumes that a node mounts from a dead server must change together', () => {
  const dead = {
    nodeId: 'n1',
    server: 'nas',
    problem: 'silent',
    readOnly: false,
    totalBytes: null,
    freeBytes: null,
  }
  const shares = ['a', 'b'].map((name) => ({ ...dead, address: `nas:/${name}`, volumes: [name] }))
  expect(() => assertNoDeadNeighbors(['a'], { shares })).toThrow('also mounts b')
  for (const names of [['a', 'b'], ['c']])
    expect(() => assertNoDeadNeighbors(names, { shares })).not.toThrow()
})

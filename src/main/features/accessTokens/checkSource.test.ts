import { expect, it } from 'vitest'
import { stub } from '#testing/stub.ts'
import { checkSource } from './sourceAccess.ts'

const swarms = { get: (connectionId: string) => `swarm-${connectionId}` }
const shop = { swarmId: 'swarm-a', stack: 'shop' }

it.each([
  ['repository', [], { role: 'admin' }, true],
  ['repository', [], { role: 'admin', clusters: ['a'] }, false],
  ['repository', [], {}, false],
  ['repository', ['everyone'], { clusters: ['b'] }, true],
  ['repository', [shop], { clusters: ['b', 'a'], stacks: ['blog', 'shop'] }, true],
  ['repository', [shop], { clusters: ['b'] }, false],
  ['repository', [shop], { stacks: ['blog'] }, false],
  ['repository', [{ ...shop, stack: null }], { stacks: ['shop'] }, false],
  ['revision', [shop], { clusters: ['a'] }, true],
  ['revision', [shop], { clusters: ['b'] }, false],
] as const)('a local %s of %j is open to the token %j: %s', async (kind, owners, limits, isAllowed) => {
  const token = { role: 'operator', clusters: null, stacks: null, ...limits }
  const check = async () => checkSource({ kind, id: '/srv/repo' }, stub(token), () => owners, swarms)
  expect(
    await check().then(
      () => true,
      () => false,
    ),
  ).toBe(isAllowed)
})

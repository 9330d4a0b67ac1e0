import { beforeEach, expect, it, vi } from 'vitest'
import { migrateVolume as description } from '#shared/actions/storage.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { MemorySwarm, volume } from '#testing/engine/memorySwarm.ts'
import * as shareChecks from '../mounts/checkShareMount.ts'
import { migrateVolume } from './migrateVolume.ts'

const PIN = 'node.hostname==node1'
const action = description.schema.parse({
  kind: 'volume.migrate',
  volume: 'data',
  name: 'new',
  copy: false,
  unpin: ['wiki'],
  options: { type: 'cifs', device: '//nas.invalid/wiki' },
})
let swarm: MemorySwarm
beforeEach(() => {
  swarm = new MemorySwarm()
  swarm.add('wiki', { mounts: [volume('data')], constraints: [PIN] })
  vi.spyOn(shareChecks, 'checkShareMount').mockResolvedValue({ created: false })
})

/** `saves` says whether the switch and the unpinning asked to save the stack file. */
async function migrate(switchWarnings: string[], beforeUnpin = () => {}) {
  const saves: unknown[] = []
  const context = swarm.context()
  vi.spyOn(context.tools.stackFile, 'prepareWrite').mockImplementation(async (_, { stackFile }) => {
    const isSwitch = saves.push(stackFile) === 1
    if (!isSwitch) beforeUnpin()
    return async () => ({ warnings: isSwitch ? switchWarnings : [] })
  })
  const result = await swarm.run(migrateVolume(action, context))
  return { result, saves, constraints: constraintsOf(swarm.spec('wiki')) }
}

it('removes the pin from the service and its file', async () => {
  expect(await migrate([])).toMatchObject({ saves: [true, true], constraints: [] })
})

it('keeps the pin in a file that still has the old volume', async () => {
  const { result, saves } = await migrate(['The file could not be saved.'])
  expect(saves).toEqual([true, false])
  expect(result).toContain('remove the pin of wiki from its stack file')
})

it.each([
  [true, [PIN], 'Kept the pin of wiki. new has a problem on node2'],
  [false, [], 'Unpinned wiki. new has a problem on node2'],
])('keeps the pin only if another node is known to fail (%s)', async (isKnown, constraints, text) => {
  const context = swarm.context()
  vi.spyOn(context.tools, 'checkNewMount').mockImplementation(async ({ nodeIds = [] }) => ({
    noCopy: false,
    warnings: ['new has a problem on node2.'],
    unusableOn: isKnown ? nodeIds : [],
  }))
  expect(JSON.stringify(await swarm.run(migrateVolume(action, context)))).toContain(text)
  expect(constraintsOf(swarm.spec('wiki'))).toEqual(constraints)
})

it('fails if the service does not run after the unpinning', async () => {
  const { result } = await migrate([], () => {
    swarm.canStart = () => false
    swarm.scale('wiki', 0)
    swarm.scale('wiki', 1)
  })
  expect(result).toContain('wiki is not running with the new volume')
})

it('keeps the pin if a deploy has restored the old volume', async () => {
  const deployed = swarm.spec('wiki')
  const { result, constraints } = await migrate([], () => swarm.update('wiki', () => deployed))
  expect(constraints).toEqual([PIN])
  expect(result).toContain('wiki stays pinned')
})

import { expect, it, vi } from 'vitest'
import type { NodeDisk } from '../../../shared/model/nodeLink.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import { sampleNode, sampleState } from '../../../testing/state/samples.ts'
import type { Strain } from '../../core/state/health/strain.ts'
import { FullDisks, growthOf } from './fullDisks.ts'

const minute = 60_000
const gib = 1024 ** 3
const strain: Strain = { kind: 'diskFull', id: 'node1', amount: 92, left: 6 * gib }
const parts: NodeDisk['parts'] = [
  { kind: 'images', bytes: 31 * gib, largest: null },
  { kind: 'buildCache', bytes: 26 * gib, largest: null },
  { kind: 'volumes', bytes: 22 * gib, largest: { name: 'billing_db', bytes: 14 * gib } },
  { kind: 'logs', bytes: 0, largest: null },
]
const grown = (bytes: number) => ({ times: [0, 30 * minute, 60 * minute], used: [0, null, bytes] })

it('adds disk usage details to the health finding, refreshed once an hour', async () => {
  const read = vi.fn(async () => ({ parts, notes: [] }))
  const disks = new FullDisks({ read, lastHour: async () => grown(3 * gib) })
  expect(disks.explain([strain], 0)).toEqual([strain])
  await vi.waitFor(() => expect(disks.explain([strain], minute)[0]).toHaveProperty('disk.parts', parts))
  const strains = disks.explain([strain], 2 * minute)
  expect(read).toHaveBeenCalledOnce()
  expect(clusterHealth({ ...sampleState({ nodes: [sampleNode()] }), strains }).reasons).toMatchObject([
    {
      text: 'node1 has 6 GiB of disk left, full in about 2 h',
      because:
        '92% of the disk with Docker’s data is used: images 31 GiB, build cache 26 GiB, volumes 22 GiB (billing_db 14 GiB)',
      action: { label: 'Free space on node1', action: { kind: 'image.prune', nodes: ['node1'] } },
    },
  ])
  disks.explain([strain], 61 * minute)
  expect(read).toHaveBeenCalledTimes(2)
})

it('gives no estimate if the disk would not fill up within a day', async () => {
  const disks = new FullDisks({
    read: async () => ({ parts, notes: [] }),
    lastHour: async () => grown(0.2 * gib),
  })
  disks.explain([strain], 0)
  await vi.waitFor(() => expect(disks.explain([strain], 1)[0]?.disk).toEqual({ parts, fullInMs: null }))
  expect(growthOf({ times: [0, 5 * minute], used: [0, gib] })).toBe(0)
})

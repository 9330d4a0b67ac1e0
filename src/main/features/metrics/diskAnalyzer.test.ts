import { expect, it, vi } from 'vitest'
import type { NodeDisk } from '#shared/model/nodeConnection.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'
import type { ResourcePressure } from '#core/state/health/resourcePressure.ts'
import { DiskAnalyzer, growthOf } from './diskAnalyzer.ts'

const MINUTE_MS = 60_000
const GIB = 1024 ** 3
const pressure: ResourcePressure = { kind: 'diskFull', id: 'node1', amount: 92, left: 6 * GIB }
const usage: NodeDisk['parts'] = [
  { kind: 'images', bytes: 31 * GIB, largest: null },
  { kind: 'buildCache', bytes: 26 * GIB, largest: null },
  { kind: 'volumes', bytes: 22 * GIB, largest: { name: 'billing_db', bytes: 14 * GIB } },
  { kind: 'logs', bytes: 0, largest: null },
]
const grown = (bytes: number) => ({ times: [0, 30 * MINUTE_MS, 60 * MINUTE_MS], used: [0, null, bytes] })

it('adds disk usage details to the full-disk warning, and refreshes them hourly or after a cleanup', async () => {
  const read = vi.fn(async () => ({ parts: usage, prunableBytes: 20 * GIB }))
  const disks = new DiskAnalyzer({ read, lastHour: async () => grown(3 * GIB) })
  expect(disks.explain([pressure], 0)).toEqual([pressure])
  await vi.waitFor(() => expect(disks.explain([pressure], MINUTE_MS)[0]).toHaveProperty('disk.parts', usage))
  const pressures = disks.explain([pressure], 2 * MINUTE_MS)
  expect(read).toHaveBeenCalledOnce()
  expect(clusterHealth({ ...sampleState({ nodes: [sampleNode()] }), pressures }).reasons).toMatchObject([
    {
      text: 'node1 has 6 GiB of disk space left and will run out in about 2 h',
      because:
        '92% of Docker’s data disk is used: images 31 GiB, build cache 26 GiB, volumes 22 GiB (billing_db 14 GiB)',
      action: { label: 'Free space on node1', action: { kind: 'image.prune', nodes: ['node1'] } },
    },
  ])
  disks.explain([pressure], 61 * MINUTE_MS)
  expect(read).toHaveBeenCalledTimes(2)
  disks.explain([{ ...pressure, left: 7 * GIB }], 67 * MINUTE_MS)
  expect(read).toHaveBeenCalledTimes(3)
})

it('gives no estimate if the disk would not fill up within a day', async () => {
  const disks = new DiskAnalyzer({
    read: async () => ({ parts: usage }),
    lastHour: async () => grown(0.2 * GIB),
  })
  disks.explain([pressure], 0)
  await vi.waitFor(() =>
    expect(disks.explain([pressure], 1)[0]?.disk).toEqual({ parts: usage, fullInMs: null }),
  )
  expect(growthOf({ times: [0, 5 * MINUTE_MS], used: [0, GIB] })).toBe(0)
})

// After a failed network test, Docker is restarted only on servers that have no connectivity with the others.
import { expect, it } from 'vitest'
import type { MachineSpec } from '../setupDocument.ts'
import { findIsolatedMachines } from './verifyNetwork.ts'
import type { OverlayPair } from '../../nodes/network/overlay/probeOverlay.ts'

const names = ['m1', 'm2', 'm3']
const machines = names.map((id): MachineSpec => ({ id, name: id, address: id, role: 'manager' }))
const pairs = (reaches: (from: string, to: string) => boolean): OverlayPair[] =>
  names.flatMap((from) =>
    names
      .filter((to) => to !== from)
      .map((to) => ({ from, to, result: reaches(from, to) ? 'whole' : 'nothing' })),
  )
const isolatedIds = (reaches: (from: string, to: string) => boolean): string[] =>
  findIsolatedMachines(pairs(reaches), {
    machines,
    first: 'm1',
    nodeIds: { m1: 'm1', m2: 'm2', m3: 'm3' },
  }).map(({ id }) => id)

it('finds a server that has no connectivity in either direction', () => {
  expect(isolatedIds((from, to) => from !== 'm3' && to !== 'm3')).toEqual(['m3'])
})

it('finds no server if only one route fails or if all routes fail', () => {
  expect(isolatedIds((from, to) => from !== 'm3' || to !== 'm2')).toEqual([])
  expect(isolatedIds(() => false)).toEqual([])
})

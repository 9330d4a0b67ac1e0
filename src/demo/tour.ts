// The tour is the demo that users open. It has one problem: the last deploy gave shop_checkout too little memory.
// Other simulated swarms have several faults, for tests.
import { MIB } from '#shared/util/unitSizes.ts'
import type { DemoTask } from './swarmObjectSchemas.ts'

/** Earlier releases saved the demo with 12 services. */
export const hasTourSize = ({ nodes, services }: { nodes: number; services: number }): boolean =>
  nodes === 5 && [12, 15].includes(services)

export const TOUR_RELEASE = {
  stack: 'shop',
  service: 'shop_checkout',
  previousImage: 'registry.example.com/shop/checkout:3.1.4',
  image: 'registry.example.com/shop/checkout:3.2.0',
  summary: 'checkout: image 3.1.4 → 3.2.0, memory 512 → 256 MiB',
}

export function runsOutOfMemory({ spec }: DemoTask): boolean {
  const limit = spec.Resources?.Limits?.MemoryBytes ?? 0
  return limit > 0 && limit <= 256 * MIB && spec.ContainerSpec?.Image?.startsWith(TOUR_RELEASE.image) === true
}

export const DEMO_SHARE = {
  kind: 'nfs',
  server: 'nas.example.test',
  path: '/srv/uploads',
  version: '4.1',
  readOnly: false,
  retry: 'hard',
  extra: '',
} as const

import { expect, test } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import { node, service } from '#testing/renderer/apiFixtures.ts'
import { findWorkloadAddress } from '../stacks/workloadAddress.ts'
import { groupWorkloads, pickWorkloads } from './workloads.ts'

const route = {
  'traefik.http.routers.web.rule': 'Host(`shop.example.test`)',
  'traefik.http.routers.web.tls': 'true',
}
const publish = (target: number) =>
  ({ published: target + 1, target, protocol: 'tcp', mode: 'ingress' }) as const

test('picks problems, then websites, then the largest, and shows stopped stacks last', () => {
  const all = groupWorkloads([
    service({ stack: 'small', desired: 2 }),
    service({ stack: 'stopped', desired: 0, labels: route }),
    service({ stack: 'large', desired: 2 }),
    service({ stack: 'large', desired: 2 }),
    service({ stack: 'site', desired: 1, labels: route }),
    service({ stack: 'degraded', id: 'y', desired: 1 }),
    service({ stack: 'broken', desired: 1 }),
    service({ stack: null, id: 'x', name: 'alone', desired: 1 }),
  ])
  const picked = pickWorkloads(
    all,
    new Map(['stack broken', 'service alone', 'service y'].map((key) => [key, 'degraded'])),
    6,
  )
  expect(picked.map(({ name }) => name)).toEqual(['degraded', 'broken', 'alone', 'site', 'large', 'stopped'])
})

const addressOf = (overrides: Partial<Service>, address = '10.0.0.1', demo = false) =>
  findWorkloadAddress([service({ ports: [], ...overrides })], {
    nodes: [node({ address, ...(address === '10.0.0.1' && { access: { address, isDirect: true } }) })],
    connection: { demo },
    servicesById: new Map(),
    tasksByService: new Map(),
  })

test('links to a domain, or else to a web port', () => {
  const ports = [22, 5432, 80].map(publish)
  expect(addressOf({ ports, labels: route }).url).toBe('https://shop.example.test')
  expect(addressOf({ ports }).url).toBe('http://10.0.0.1:81')
  expect(addressOf({ ports }, '10.0.0.1', true).url).toBeNull()
})

test('does not link to an unreachable port, Traefik, a health endpoint or an invalid URL', () => {
  expect(addressOf({ ports: [publish(80)] }, '10.9.9.9')).toEqual({ text: 'Port 81', url: null })
  expect(addressOf({ ports: [publish(80)], image: 'traefik:v3' }).url).toBeNull()
  const labels = { 'swarmdeck.check': 'https://shop.example.test/health file:///notes' }
  expect(addressOf({ labels })).toEqual({ text: 'No public address', url: null })
})

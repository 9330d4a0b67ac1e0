import { expect, it } from 'vitest'
import { findServiceExposures, toExposedService } from '../state/serviceExposure.ts'
import { findUnusedRelay } from './portRelay.ts'

const specOf = (ports: string) => ({ Labels: { 'swarmdeck.relay': 'outer', 'swarmdeck.relay.ports': ports } })

it('keeps the relay if a deploy leaves its service untouched', () => {
  const relay = { name: 'shop_port-relay-host', spec: specOf('[::1]:81:web:80') }
  expect(findUnusedRelay('shop', [relay, { name: 'shop_web', spec: {} }])).toEqual([])
  expect(findUnusedRelay('shop', [relay, { name: 'shop_db', spec: {} }])).toEqual([relay])
})

it('reports a relayed database port only if other machines can reach it', () => {
  const spec = specOf('127.0.0.1:1:db:5432,[::1]:2:db:5432,10.0.0.5:3:db:5432,10.0.0.5:4:web:80,invalid')
  expect(findServiceExposures(toExposedService('relay', spec))).toMatchObject([
    { kind: 'databasePort', subjects: ['10.0.0.5:3'] },
  ])
})

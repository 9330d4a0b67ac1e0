import { describe, expect, it } from 'vitest'
import { sampleNetwork } from '#testing/shared/samples.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { networkRows } from './networkRows.ts'

const front = sampleNetwork({ name: 'front' })

describe('networkRows', () => {
  it('lists each attached service once, whether it refers to the network by ID or by name', () => {
    const services = [
      service({ id: '1', name: 'web', networks: ['net1', 'front'] }),
      service({ id: '2', name: 'api', networks: ['front'] }),
      service({ id: '3', name: 'db', networks: ['other'] }),
    ]
    expect(networkRows([front], services)[0]?.services.map((each) => each.name)).toEqual(['api', 'web'])
  })

  it('includes services with ingress-mode ports in the ingress network', () => {
    const port = { published: 80, target: 80, protocol: 'tcp' } as const
    const services = [
      service({ id: '1', name: 'web', networks: ['front'], ports: [{ ...port, mode: 'ingress' }] }),
      service({ id: '2', name: 'proxy', ports: [{ ...port, mode: 'host' }] }),
    ]
    const rows = networkRows([front, sampleNetwork({ id: 'in', name: 'ingress', ingress: true })], services)
    expect(rows.map((row) => row.services.map((each) => each.name))).toEqual([['web'], ['web']])
  })
})

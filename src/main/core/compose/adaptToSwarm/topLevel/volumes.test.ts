import { expect, it } from 'vitest'
import { adapt, dataOf } from '#testing/compose/swarmAdaptationFixture.ts'

const id = 'volumes.data.driver'
const binding = (device: string): string => `services: { web: { image: web, volumes: ["data:/data"] } }
volumes:
  data: { driver: local, driver_opts: { type: none, o: bind, device: "${device}" } }
`

it.each(['./data', 'data', '${PWD}/data', '${PWD:-.}/data'])(
  'asks how to convert a volume that binds the relative folder %s',
  (device) => {
    const adapted = adapt(binding(device))
    expect(adapted.adaptations.find((each) => each.id === id)?.title).toMatch(
      /^The volume data is local to each node and no longer uses (\.\/)?data$/,
    )
    expect(dataOf(adapted).volumes.data).toEqual({ driver: 'local' })
    const bound = adapt(binding(device), { [id]: { way: 'bind' } })
    expect(dataOf(bound).volumes.data.driver_opts).toEqual({
      type: 'none',
      o: 'bind',
      device: '/srv/shop/data',
    })
    const shared = adapt(binding(device), { [id]: { way: 'nfs', text: 'nas:/data' } })
    expect(dataOf(shared).volumes.data.driver_opts).toMatchObject({ type: 'nfs', device: ':/data' })
  },
)

it('keeps a volume that binds an absolute path', () => {
  expect(dataOf(adapt(binding('/srv/data'))).volumes.data.driver_opts.device).toBe('/srv/data')
})

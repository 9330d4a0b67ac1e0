import { describe, expect, it } from 'vitest'
import { settingGroups } from './settingGroups.ts'

const spec = {
  Spec: {
    Name: 'web',
    Labels: { tier: 'front', 'swarmdeck.app': '{}' },
    TaskTemplate: {
      ContainerSpec: {
        Image: 'nginx:1.27',
        Env: ['A=1'],
        Healthcheck: { Test: ['NONE'] },
      },
      Resources: { Limits: { NanoCPUs: 5e8, MemoryBytes: 2 ** 28 } },
      Placement: { Constraints: ['node.role==worker'], MaxReplicas: 1 },
      Networks: [{ Target: 'net1', Aliases: ['web'] }],
    },
    UpdateConfig: { Parallelism: 0, Delay: 1e10, Order: 'start-first' },
  },
}
const read = (raw: unknown) =>
  Object.fromEntries(
    settingGroups(raw, (id) => (id === 'net1' ? 'front' : id)).map((group) => [
      group.title,
      Object.fromEntries(group.settings.map((setting) => [setting.label, setting.value])),
    ]),
  )

describe('settingGroups', () => {
  it('hides the values of passwords', () => {
    const Env = ['POSTGRES_PASSWORD=hunter2', 'URL=postgres://a:b=c@db', 'MODE=a=b']
    expect(read({ Spec: { TaskTemplate: { ContainerSpec: { Env } } } })['Environment']).toEqual({
      Variables: ['POSTGRES_PASSWORD=••••••', 'URL=••••••', 'MODE=a=b'],
    })
  })

  it('formats the configured settings', () => {
    expect(read(spec)).toMatchObject({
      Container: { Image: ['nginx:1.27'] },
      Environment: { Variables: ['A=1'] },
      'Health check': { Check: 'turned off' },
      Resources: { 'CPU limit': '0.5 cores', 'Memory limit': '256 MiB' },
      Placement: { Constraints: ['node.role==worker'], 'Max tasks per node': '1' },
      'Networks and ports': { Networks: ['front (aliases: web)'] },
      Update: { Delay: '10s', Order: 'Start first' },
      Labels: { Service: ['tier=front'] },
    })
  })
  it('omits empty groups', () => expect(read(spec)).not.toHaveProperty('Logging'))
  it('skips a malformed field and shows the rest', () => {
    const odd = { Spec: { TaskTemplate: { ContainerSpec: { Image: 7, Env: ['A=1'] } } } }
    expect(read(odd)).toEqual({ Environment: { Variables: ['A=1'] } })
  })
  it('returns nothing for an invalid response', () => expect(read('gone')).toEqual({}))
})

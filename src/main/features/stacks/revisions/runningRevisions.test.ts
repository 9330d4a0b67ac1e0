import { expect, it } from 'vitest'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import { canonicalizeSpec } from '#core/compose/canonicalizeSpec.ts'
import { digestsOf } from '../../services/fieldDiff.ts'
import type { LiveSwarm } from '../model/readLiveSwarm.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { serviceFields } from '../../services/serviceFields.ts'
import { findLiveRevisions } from './runningRevisions.ts'

type Images = Readonly<Record<string, string>>
const specOf = (image: string, replicas = 1) => ({
  Name: 'x',
  Labels: {},
  TaskTemplate: { ContainerSpec: { Image: image } },
  Mode: { Replicated: { Replicas: replicas } },
})
const deploy = (number: number, images: Images, outcome?: StackRevision['outcome']) => {
  const digests = Object.fromEntries(
    Object.entries(images).map(([name, image]) => [
      `shop_${name}`,
      digestsOf(serviceFields(canonicalizeSpec(specOf(image), new Map()))),
    ]),
  )
  return revisionFixture(number, { digests }, outcome)
}
const live = (images: Images, replicas = 1): LiveSwarm => ({
  services: Object.entries(images).map(([name, image]) => ({
    id: name,
    version: 1,
    name: `shop_${name}`,
    stack: 'shop',
    labels: {},
    spec: specOf(image, replicas),
    status: { runs: null, running: 1, desired: 1, paused: false },
  })),
  networks: [],
  secrets: [],
  configs: [],
})
const summarize = (history: Parameters<typeof findLiveRevisions>[0], now: LiveSwarm) => {
  const { services, newest, lastComplete } = findLiveRevisions(history, now, 'shop')
  return {
    newest: newest?.revision.number ?? null,
    lastComplete: lastComplete?.revision.number ?? null,
    services: [...services].map(
      ([name, { deployedBy, drift }]) => `${name} ${deployedBy.revision.number} ${drift.join()}`,
    ),
  }
}
const first = deploy(1, { web: 'web:1', api: 'api:1' })

it('recognizes the changes of a detached deploy instead of reporting them as drift', () => {
  const second = deploy(2, { web: 'web:2', api: 'api:2' }, 'detached')
  expect(summarize([second, first], live({ web: 'web:2', api: 'api:2' }))).toEqual({
    newest: 2,
    lastComplete: 2,
    services: ['shop_web 2 ', 'shop_api 2 '],
  })
})

it('tracks each service separately after a partial deploy, and uses the previous revision for undo', () => {
  const second = deploy(2, { web: 'web:2', api: 'api:2' }, 'failed')
  expect(summarize([second, first], live({ web: 'web:2', api: 'api:1' }))).toEqual({
    newest: 2,
    lastComplete: 1,
    services: ['shop_web 2 ', 'shop_api 1 '],
  })
})

it('assigns a rolled-back service to the previous revision', () => {
  const second = deploy(2, { web: 'web:2', api: 'api:1' }, 'rolledBack')
  expect(summarize([second, first], live({ web: 'web:1' }))).toMatchObject({
    newest: 1,
    lastComplete: 1,
    services: ['shop_web 1 '],
  })
})

it('measures drift against the closest revision since the last successful deploy', () => {
  const second = deploy(2, { web: 'web:2' }, 'failed')
  const third = deploy(3, { web: 'web:3' })
  expect(summarize([second, first], live({ web: 'web:2' }, 5)).services).toEqual(['shop_web 2 replicas'])
  expect(summarize([third, first], live({ web: 'web:1' })).services).toEqual(['shop_web 3 image'])
})

it('finds no revision for a removed stack', () => {
  expect(summarize([first], live({}))).toEqual({ newest: null, lastComplete: null, services: [] })
})

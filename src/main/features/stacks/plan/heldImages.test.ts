// routineUp.lab.ts moves a real tag.
import { expect, test } from 'vitest'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stub } from '#testing/stub.ts'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { stackRequests } from '#core/compose/buildDeployRequests.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'
import { findHeldUpdates, listHeldImages } from './heldImages.ts'
import { parseLiveService } from '../model/readLiveSwarm.ts'

const [OLD, NEW] = ['a', 'b'].map((digit) => `@sha256:${digit.repeat(64)}`)

interface Scenario extends Partial<PlanOptions> {
  readonly keys?: string
  readonly deployed?: string
  readonly isRemoved?: boolean
  readonly isPlain?: boolean
}

function listHeld(tag: string, { keys = '', deployed = tag, isRemoved, isPlain, ...options }: Scenario = {}) {
  const files = sourceOf({ 'compose.yml': `services: { db: { image: "${tag}", ${keys} } }` })
  const source = isPlain ? files : adaptStack(files, { stack: 'shop' }).source
  const requests = stackRequests(loadStack(source).file ?? expect.fail('invalid file'), 'shop', '1.47')
  const Spec = {
    Name: 'shop_db',
    Labels: { 'com.docker.stack.image': deployed },
    TaskTemplate: { ContainerSpec: { Image: deployed + OLD } },
  }
  const services = isRemoved ? [] : [parseLiveService({ ID: 'id', Version: { Index: 1 }, Spec })]
  const deps = stub<PlanDeps>({
    live: { services, networks: [], secrets: [], configs: [] },
    history: [revisionFixture(1, { images: { shop_db: deployed + OLD } })],
  })
  const defaults = { source, resolveImage: 'always', pull: false, rollbackTarget: undefined } as const
  return listHeldImages(requests, deps, stub<PlanOptions>(Object.assign({}, defaults, options)))
}

test.each<[string, string, Scenario?]>([
  ['a database', 'postgres:latest'],
  ['a broker', 'rabbitmq:4-management'],
  ['a database after down', 'postgres:latest', { isRemoved: true }],
])('%s keeps its image', (_, tag, scenario) => {
  expect(listHeld(tag, scenario)).toMatchObject([{ name: 'shop_db', image: tag + OLD }])
})

test.each<[string, string, Scenario?]>([
  ['another service', 'shop/web:latest'],
  ['a changed image', 'postgres:17', { deployed: 'postgres:17.1' }],
  ['a changed image after down', 'postgres:17', { deployed: 'postgres:17.1', isRemoved: true }],
  ['an explicit pull', 'postgres:17', { pull: true }],
  ['pull_policy: always', 'postgres:17', { keys: 'pull_policy: always' }],
  ['a stack file', 'postgres:17', { isPlain: true }],
])('%s follows its tag', (_, tag, scenario) => {
  expect(listHeld(tag, scenario)).toEqual([])
})

test('the plan names a held image only if its tag has moved', () => {
  const count = (digest = '') => {
    const lookup = { image: `postgres:17${digest}`, platforms: null, warning: null, login: null }
    return findHeldUpdates(listHeld('postgres:17'), new Map([['postgres:17', lookup]])).length
  }
  expect([count(NEW), count(OLD), count()]).toEqual([1, 0, 0])
})

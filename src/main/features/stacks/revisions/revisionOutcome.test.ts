// A revision counts as converged only after its services' temporary constraints are removed.
import { expect, it, onTestFinished } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { Pin, PinJournal } from '#core/actions/actionTools.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { liveService } from '#core/compose/export/deployedObjectSchemas.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { createActionGuard } from '../../operations/actionGuard.ts'
import { createPinStore } from '../../storage/serviceLocationStore.ts'
import { deployPlan } from '../deploy/deployStack.ts'
import { saveRevision } from '../fileSync/stackFileChange.ts'
import { planSource } from '../plan/planFromFiles.ts'
import { revisionTable } from './revisionTable.ts'

const { signal } = new AbortController()
const state = emptyClusterState({ state: 'idle' })
const action = { kind: 'stack.deploy', stack: 'shop', plan: 'plan' } as const

async function startDeploy(pin: Pin | null = null) {
  const fake = await fakeEngine(() => ({ body: [] }))
  onTestFinished(() => fake.close())
  const { engine } = fake
  const database = openMemoryDatabase()
  const pins: PinJournal = { get: () => pin, add: () => {}, remove: () => {}, releaseLater: () => {} }
  const { stacks, replicaJournal } = toolsWith({})
  const tools = toolsWith({
    clusterState: async () => state,
    replicaJournal: { ...replicaJournal, pins },
    stacks: {
      ...stacks,
      revisions: revisionTable(database),
      variables: { ...stacks.variables, save: async () => {} },
      nodes: async () => ({ volumes: new Map(), holders: new Map() }),
    },
  })
  const source = stackSource.parse({ files: [{ path: 'a.yml', text: 'services: {}' }], compose: ['a.yml'] })
  const request = { connectionId: 'c', stack: 'shop', source, prune: false, resolveImage: 'never' } as const
  const pending = await planSource({ ...tools, engine, state }, request, signal)
  const plan = { ...pending.plan, blocked: false }
  const deploy = await deployPlan(engine, { ...pending, plan }, action, tools, signal)
  const newest = () => tools.stacks.revisions.list('', 'shop')[0]!
  return { engine, database, tools, pins, deploy, newest }
}

it('records the outcome of a deploy when the operation ends, not when its steps do', async () => {
  const { engine, deploy, newest } = await startDeploy()
  const steps: StepTools = { engine: async () => engine, state: () => state }
  let last = ''
  if (deploy.follow.kind === 'steps')
    for await (const each of deploy.follow.run(steps, signal)) last = each.state
  expect([last, newest().revision.outcome]).toEqual(['converged', 'running'])

  deploy.onEnd?.('failed', 'The constraint remains')
  expect(newest().revision).toMatchObject({ outcome: 'failed', detail: 'The constraint remains' })
})

/** Starts an operation that saves a changed stack file, as a rotation or a volume migration does. */
async function saveInOperation(pin: Pin | null) {
  const { engine, database, tools, pins, deploy, newest } = await startDeploy(pin)
  const services = [liveService.parse({ ID: 'web', Spec: { Name: 'shop_web', Mode: {}, TaskTemplate: {} } })]
  const live = {
    stack: 'shop',
    services,
    networks: [],
    secrets: [],
    configs: [],
    pools: { ranges: [], size: 24 },
  }
  const change = { from: newest(), swarmId: '', stack: 'shop', live, env: {}, path: '', now: '', after: '' }
  let saved: Pick<AcceptedAction, 'onEnd'> = {}
  const run = async (_: unknown, context: ActionContext): Promise<AcceptedAction> => {
    saved = await saveRevision(change, { ...tools, ...context.tools }, change.from.document)
    return deploy
  }
  const actions = { run, preview: () => expect.fail() }
  const guard = createActionGuard({ actions, store: createPinStore(database), journal: () => pins })
  const operation = await guard.run(action, { engine, tools, signal })
  return { operation, saved, newest }
}

const pin = { id: 'web', name: 'shop_web', nodes: ['one'], constraints: ['node.id==one'] }

it.each([
  ['converged', 'Saved'],
  ['failed', 'Ended'],
  ['stopped', 'Ended'],
] as const)('waits for the operation to end as %s if a service has a constraint', async (outcome, detail) => {
  const { operation, saved, newest } = await saveInOperation(pin)
  saved.onEnd?.('converged', 'Saved')
  expect(newest().revision.outcome).toBe('running')
  operation.onEnd?.(outcome, 'Ended')
  expect(newest().revision).toMatchObject({ outcome, detail })
})

it.each([
  ['no service has a constraint', null, 'converged', false],
  ['the update failed', pin, 'rolledBack', false],
  ['the operation has ended', pin, 'converged', true],
] as const)('records the outcome at once if %s', async (_, each, outcome, hasEnded) => {
  const { operation, saved, newest } = await saveInOperation(each)
  if (hasEnded) operation.onEnd?.('failed', 'Ended')
  saved.onEnd?.(outcome, 'Saved')
  expect(newest().revision).toMatchObject({ outcome, detail: 'Saved' })
})

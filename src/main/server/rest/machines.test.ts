// Tests POST /api/swarm/machines with stub setup handlers.
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { sampleConnection, sampleOperation } from '#testing/shared/samples.ts'
import type { SetupChoices } from '#shared/model/setup/setup.ts'
import { emptyDocument } from '../../features/setup/setupDocument.ts'
import type { WebHost } from '../webServer.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'

const { choices: empty } = emptyDocument('lab', 'only')
let choices: SetupChoices = empty
let pollCount = 0
let removed = 0
const repair = {
  id: 'm1/docker.install',
  machineId: 'm1',
  label: 'Install Docker',
  title: 'Install Docker on m1',
  commands: ['apt-get install docker.io'],
  note: '',
  finding: 'Docker is not installed',
  needed: true,
}
const setup = () => {
  const chosen = choices.repairs[repair.id] ?? true
  const isChecking = pollCount < 2
  const error = isChecking
    ? new AppError('setup.notReady', 'The check is still running.', { details: { isChecking } })
    : chosen
      ? null
      : new AppError('setup.notReady', 'm1: Docker is not installed.', { field: 'checks' })
  return {
    id: 's1',
    kind: 'join',
    connectionId: 'only',
    state: 'draft',
    operationId: null,
    choices,
    createdAt: '2026-01-01T00:00:00.000Z',
    updatedAt: '2026-01-01T00:00:00.000Z',
    secretsMissing: [],
    checks: [],
    reach: [],
    places: {},
    inside: [],
    recommendation: { managers: [], text: '' },
    repairs: [{ ...repair, chosen }],
    steps: [{ machineId: 'm1', title: 'Join m1 as a worker', commands: [] }],
    notReady: error?.toData() ?? null,
  }
}
let host: WebHost
beforeAll(async () => {
  host = await startTestHost({
    connections: { list: () => Promise.resolve([sampleConnection({ id: 'only' })]) },
    setup: {
      create: () => {
        choices = empty
        return Promise.resolve(setup())
      },
      change: ({ choices: given }: { choices: Partial<SetupChoices> }) => {
        choices = { ...choices, ...given }
        return Promise.resolve(setup())
      },
      check: () => Promise.resolve(),
      get: () => {
        pollCount += 1
        return Promise.resolve(setup())
      },
      run: () => Promise.resolve(sampleOperation({ id: 'op1', state: 'converged' })),
      remove: () => {
        removed += 1
        return Promise.resolve()
      },
    },
  })
})
afterAll(() => host.close())
beforeEach(() => {
  pollCount = 0
  removed = 0
})
const post = (body: unknown) => sendRequest(host, 'POST', '/api/swarm/machines', body)

it('a dry run returns the plan and removes its draft', async () => {
  const { json } = await post({ machines: ['ops@10.0.0.4:2222'], dryRun: true })
  expect(json).toMatchObject({ data: { repairs: [{ label: 'Install Docker', chosen: false }], steps: [{}] } })
  expect(choices.machines).toMatchObject([
    { way: { kind: 'own', endpoint: { host: '10.0.0.4', user: 'ops', port: 2222 } } },
  ])
  expect(removed).toBe(1)
})

it('reports what is missing, and runs repairs only if requested', async () => {
  const machines = ['10.0.0.4']
  expect(await post({ machines })).toMatchObject({
    status: 409,
    json: { code: 'setup.notReady', error: 'm1: Docker is not installed.' },
  })
  expect(await post({ machines, repair: true })).toMatchObject({ status: 200, json: { data: { id: 'op1' } } })
  expect(removed).toBe(1)
})

it('rejects an invalid address at its field', async () => {
  expect(await post({ machines: ['10.0.0.4', 'a b'] })).toMatchObject({
    status: 400,
    json: { field: 'machines.1' },
  })
})

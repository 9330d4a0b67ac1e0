// Tests how the stack routes convert request bodies and what they return.
import { homedir } from 'node:os'
import { beforeAll, describe, expect, it } from 'vitest'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { statusOf, type RestResponse } from './response.ts'
import { routes } from './routes.ts'

beforeAll(startFastClock)

const started = sampleOperation({
  id: 'op1',
  connectionId: 'only',
  action: { kind: 'stack.deploy', stack: 'shop', plan: 'plan1' },
  title: 'Deploying shop',
  target: { kind: 'stack', id: null, name: 'shop' },
  ending: 'stop',
})

interface Call {
  readonly method: string
  readonly input: unknown
}

/** Calls a route. The operation reaches its final state on the second poll. */
async function callRoute(
  method: string,
  path: string,
  body: Readonly<Record<string, unknown>>,
  outcome: Partial<Operation> = { state: 'converged' },
  plan: () => unknown = () => ({ id: 'plan1' }),
): Promise<{ readonly response: RestResponse; readonly calls: readonly Call[] }> {
  const calls: Call[] = []
  const stubMethod =
    <T>(name: string, value: () => T) =>
    (input: unknown): Promise<T> => {
      calls.push({ method: name, input })
      return new Promise((resolve) => resolve(value()))
    }
  let pollCount = 0
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const client = {
    connections: { list: stubMethod('connections.list', () => [{ id: 'only' }]) },
    stacks: { plan: stubMethod('stacks.plan', plan) },
    actions: {
      run: stubMethod('actions.run', () => started),
      get: stubMethod('actions.get', () => (pollCount++ === 0 ? started : { ...started, ...outcome })),
    },
  } as unknown as Client
  const route = routes.find((each) => each.method === method && each.path === path)
  if (route === undefined) throw new Error(`no route ${method} ${path}`)
  const response = await route.run({
    client,
    body,
    query: new URLSearchParams(),
    param: () => 'shop',
    signal: new AbortController().signal,
  })
  return { response, calls }
}
const deploy = (
  body: Readonly<Record<string, unknown>>,
  outcome?: Partial<Operation>,
  plan?: () => unknown,
) => callRoute('POST', '/api/swarm/deploy-stack', body, outcome, plan)
const compose = 'services: {web: {image: nginx}}'

describe('POST /api/swarm/deploy-stack', () => {
  it('forwards acceptDataLoss, and reports a conflict if it is required but missing', async () => {
    const { calls } = await deploy({ name: 'shop', compose, acceptDataLoss: true })
    expect(calls[2]?.input).toMatchObject({ action: { kind: 'stack.deploy', acceptDataLoss: true } })
    expect(statusOf('data.atRisk')).toBe(409)
  })

  it('creates a plan, deploys it and returns the outcome', async () => {
    const { response, calls } = await deploy({ name: 'shop', compose, env: { TAG: 2, ON: true } })
    expect(calls.map(({ method }) => method)).toEqual([
      'connections.list',
      'stacks.plan',
      'actions.run',
      'actions.get',
      'actions.get',
    ])
    expect(calls[1]?.input).toEqual({
      adopt: true,
      pull: false,
      connectionId: 'only',
      stack: 'shop',
      keepRotatedSecrets: true,
      unreviewed: true,
      versionObjects: false,
      prune: false,
      resolveImage: 'always',
      source: {
        files: [{ path: 'docker-compose.yml', text: compose, encoding: 'utf8' }],
        compose: ['docker-compose.yml'],
        env: { TAG: '2', ON: 'true' },
        // As in `docker stack deploy`, .env is read only if env_file names it.
        readsDotEnv: false,
        profiles: [],
        // Relative bind mounts resolve against the working directory, as with `docker stack deploy -c -`.
        origin: { folder: process.cwd(), home: homedir() },
      },
    })
    expect(calls[2]?.input).toEqual({
      connectionId: 'only',
      action: { kind: 'stack.deploy', stack: 'shop', plan: 'plan1' },
    })
    expect(response).toMatchObject({ kind: 'data', data: { state: 'converged', plan: { id: 'plan1' } } })
  })

  it('accepts variables as a list and the stack file as a JSON object', async () => {
    const { calls } = await deploy({
      name: 'shop',
      compose: { services: { web: { image: 'nginx' } } },
      env: ['TAG=2', 'OPTS=a=b', 'NONE='],
    })
    expect(calls[1]?.input).toMatchObject({
      source: {
        files: [{ text: '{"services":{"web":{"image":"nginx"}}}' }],
        env: { TAG: '2', OPTS: 'a=b', NONE: '' },
      },
    })
    const bare = await deploy({ name: 'shop', compose, env: null, files: null, profiles: null })
    expect(bare.calls[1]?.input).toMatchObject({ source: { env: {} } })
    const unset = await deploy({ name: 'shop', compose, env: { TAG: null } })
    expect(unset.calls[1]?.input).toMatchObject({ source: { env: {} } })
  })

  it('accepts files as a map from path to text, or as a list', async () => {
    const asObject = await deploy({ name: 'shop', compose, files: { 'a.env': 'A=1' } })
    const asList = await deploy({ name: 'shop', compose, files: [{ path: 'a.env', text: 'A=1' }] })
    expect(asObject.calls[1]).toEqual(asList.calls[1])
    expect(asObject.calls[1]?.input).toMatchObject({
      source: { files: [{ path: 'docker-compose.yml' }, { path: 'a.env', text: 'A=1', encoding: 'utf8' }] },
    })
  })

  it('selects profiles only if they are given', async () => {
    const file = 'services:\n  web: {image: web}\n  mail: {image: mail, profiles: [debug]}\n'
    const sent = async (body: object): Promise<unknown> =>
      (await deploy({ name: 'shop', compose: file, ...body })).calls[1]?.input
    expect(await sent({})).toMatchObject({ source: { profiles: [] } })
    expect(await sent({})).not.toMatchObject({ source: { choosesProfiles: true } })
    expect(await sent({ profiles: ['debug'] })).toMatchObject({
      source: { files: [{ text: file }], profiles: ['debug'], choosesProfiles: true },
    })
  })

  it('returns only the plan for a dry run', async () => {
    const { response, calls } = await deploy({ name: 'shop', compose, dryRun: true, prune: true })
    expect(response).toEqual({ kind: 'data', data: { id: 'plan1' } })
    expect(calls.map(({ method }) => method)).not.toContain('actions.run')
  })

  it('returns the current state immediately if `wait` is 0', async () => {
    const { response, calls } = await deploy({ name: 'shop', compose, wait: 0 })
    expect(response).toMatchObject({ data: { state: 'running' } })
    expect(calls.map(({ method }) => method)).not.toContain('actions.get')
  })

  it('fails with the operation and its plan if tasks fail, and passes on Docker errors', async () => {
    await expect(
      deploy({ name: 'shop', compose }, { state: 'failed', detail: 'web keeps failing' }),
    ).rejects.toMatchObject({
      code: 'operation.failed',
      message: 'Deploying shop failed: web keeps failing.',
      data: { state: 'failed', plan: { id: 'plan1' } },
    })
    const error = new AppError(
      'engine.conflict',
      'shop_web changed. Applied: create network shop_default.',
    ).toData()
    await expect(deploy({ name: 'shop', compose }, { state: 'failed', error })).rejects.toMatchObject({
      code: 'engine.conflict',
      message: 'shop_web changed. Applied: create network shop_default.',
    })
  })

  it('reports an invalid file as a 400 with all problems', async () => {
    const refused = deploy({ name: 'shop', compose: '{' }, undefined, () => {
      throw new AppError('compose.invalid', 'The file ends too early.', { details: { problems: [{}] } })
    })
    await expect(refused).rejects.toMatchObject({ code: 'compose.invalid', details: { problems: [{}] } })
    expect(statusOf('compose.invalid')).toBe(400)
    expect(statusOf('stack.blocked')).toBe(409)
  })

  it.each([
    ['name', { compose }],
    ['name', { name: '-shop', compose }],
    ['compose', { name: 'shop' }],
    ['resolveImage', { name: 'shop', compose, resolveImage: 'sometimes' }],
    ['files', { name: 'shop', compose, files: { 'docker-compose.yml': 'again' } }],
    ['env', { name: 'shop', compose, env: 'TAG=2' }],
    ['dryrun', { name: 'shop', compose, dryrun: true }],
  ])('rejects a body with an invalid %s', async (field, body) => {
    await expect(deploy(body)).rejects.toMatchObject({ code: 'input.invalid', field })
  })
})

describe('DELETE /api/swarm/stacks/NAME', () => {
  const remove = (outcome: Partial<Operation>, body = {}) =>
    callRoute('DELETE', '/api/swarm/stacks/:stack', body, outcome)

  it('responds when the stack has been removed', async () => {
    const { response, calls } = await remove(
      { state: 'converged' },
      { volumes: [{ node: 'n1', name: 'shop_data' }] },
    )
    expect(response).toMatchObject({ data: { state: 'converged' } })
    expect(calls[1]?.input).toMatchObject({
      action: { kind: 'stack.remove', stack: 'shop', volumes: [{ node: 'n1', name: 'shop_data' }] },
    })
  })

  it('reports why the removal failed', async () => {
    const error = new AppError('engine.invalid', 'network shop_front is in use.').toData()
    await expect(remove({ state: 'failed', error })).rejects.toMatchObject({ message: error.message })
    await expect(remove({ state: 'stopped', detail: 'Stopped' })).rejects.toMatchObject({
      code: 'engine.conflict',
    })
  })
})

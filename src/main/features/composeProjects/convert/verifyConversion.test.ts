import { expect, it } from 'vitest'
import { fastForward } from '#testing/fastForward.ts'
import { stub } from '#testing/stub.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { Target } from './listTargets.ts'
import { RANK } from './probeFromNode.ts'
import { verifyConversion } from './verifyConversion.ts'

type Responses = Partial<Record<string, keyof typeof RANK>>
const port: Target = { name: 'port 8000', address: '127.0.0.1', port: 8000 }
const route = { ...port, name: 'http://shop.test/', url: 'http://shop.test/' }
const site: Responses = { tcp: 'open', http: 'ok' }
const loseConnection = (): never => {
  throw new Error('The connection was lost.')
}

const convert = (
  target: Target | Target[],
  before: () => Responses,
  after: (ms: number) => Responses,
  signal = new AbortController().signal,
) =>
  fastForward(async () => {
    let respond: typeof after = before
    const startedAt = Date.now()
    const { recordStep, verify } = verifyConversion(
      async () => [target].flat(),
      async ({ url = 'tcp' }) => {
        const text = respond(Date.now() - startedAt)[url.replace(/:.*/, '')] ?? 'none'
        return { rank: RANK[text], text }
      },
    )
    const recorded = await runToEnd(recordStep.run(stub({}), signal))
    respond = after
    return { recorded: recorded.state, ...(await runToEnd(verify(signal))) }
  })

it.each<[string, Target, Responses, Responses]>([
  ['a site behind a proxy', port, site, { ...site, http: 'serverError' }],
  ['a site behind a forwarder', port, site, { tcp: 'open' }],
  ['an API without a root page', port, { http: 'notFound' }, { http: 'serverError' }],
  ['an HTTPS site', port, { http: 'rejected', https: 'ok' }, { http: 'rejected', https: 'serverError' }],
  ['a server that sends a greeting', port, { tcp: 'ok' }, { tcp: 'open' }],
  ['a silent server', port, { tcp: 'open' }, {}],
  ['a route', route, { http: 'notFound' }, { http: 'noRoute' }],
])('fails only if %s is lost', async (_, target, before, after) => {
  expect(
    await convert(
      target,
      () => before,
      () => after,
    ),
  ).toMatchObject({ state: 'failed', detail: expect.stringContaining(target.name) })
  expect(
    await convert(
      target,
      () => before,
      () => before,
    ),
  ).toEqual({ recorded: 'done', state: 'converged', detail: 'The ports and routes respond as before' })
})

it('waits for a slow start, and through a lost connection', async () => {
  const after = (ms: number) => (ms < 10_000 ? loseConnection() : ms < 280_000 ? {} : site)
  expect(await convert(port, () => site, after)).toMatchObject({ state: 'converged' })
})

it('sends no HTTP request to a database, or to a server that sends a greeting', async () => {
  expect(
    await convert(
      { ...port, isDatabase: true },
      () => site,
      () => ({ tcp: 'open' }),
    ),
  ).toMatchObject({ state: 'converged' })
  expect(
    await convert(
      port,
      () => ({ ...site, tcp: 'ok' }),
      () => ({ tcp: 'ok' }),
    ),
  ).toMatchObject({ state: 'converged' })
})

it('expects nothing that did not respond under Compose', async () => {
  expect(await convert(route, () => ({ http: 'noRoute' }), loseConnection)).toMatchObject({
    recorded: 'skipped',
    state: 'converged',
    isUnverified: true,
  })
  expect(await convert(port, () => ({}), loseConnection)).toMatchObject({
    state: 'converged',
    isUnverified: true,
  })
})

it('fails for a lost site, even if another port never responded', async () => {
  const targets = [route, { ...port, isDatabase: true }]
  expect(
    await convert(
      targets,
      () => ({ http: 'ok' }),
      () => ({}),
    ),
  ).toMatchObject({ state: 'failed' })
})

it('fails if a check cannot run', async () => {
  await expect(convert(port, loseConnection, () => site)).rejects.toThrow('so it stopped nothing')
  expect(await convert(port, () => site, loseConnection)).toMatchObject({
    state: 'failed',
    detail: expect.stringContaining('could not be checked'),
  })
})

it('reports no success if the user stops it', async () => {
  const user = new AbortController()
  const stop = () => (user.abort(), loseConnection())
  expect(await convert(port, () => site, stop, user.signal)).toMatchObject({ state: 'stopped' })
  expect(await convert(port, stop, stop, user.signal)).toMatchObject({ recorded: 'stopped' })
})

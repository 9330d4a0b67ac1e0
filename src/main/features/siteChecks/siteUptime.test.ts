import { expect, onTestFinished, test } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { listSites } from './listSites.ts'
import { createSiteUptime } from './siteUptime.ts'

const input = { connectionId: 'prod', site: 'a.test/api' }
const contextOf = (stack?: string) =>
  stub<HandlerContext>({
    caller: stack === undefined ? {} : { access: { stacks: { names: new Set([stack]) } } },
  })

function openUptime() {
  const database = openMemoryDatabase()
  onTestFinished(() => database.close())
  let state = sampleState({})
  const clusters = {
    connection: () => ({ demo: false, swarmId: 'swarm' }),
    snapshot: () => state,
    get: () => ({ feed: { state } }),
  }
  const uptime = createSiteUptime(stub({ store: { database }, clusters }))
  /** Replaces all services, and returns a function that records an outage of the new one. */
  const deploy = (stack: string, url = 'https://a.test/api') => {
    state = sampleState({
      services: [sampleService({ id: stack, stack, labels: { 'swarmdeck.check': url } })],
    })
    const sites = listSites(state)
    return (minutesAgo: number) => {
      const since = Date.now() - minutesAgo * 60_000
      const down = { cause: `${stack}_web is crashing`, stack }
      for (const site of sites) uptime.add('prod', site, { since, until: since + 30_000, down })
      uptime.save()
    }
  }
  const readCauses = async (stack?: string) =>
    (await uptime.handlers.outages(input, contextOf(stack))).flatMap(({ state: kind, causes }) =>
      kind === 'down' ? causes.join() : [],
    )
  return { uptime, deploy, readCauses }
}

test('continues the record when another service takes over the host and path', async () => {
  const { deploy, readCauses } = openUptime()
  deploy('old', 'http://a.test/api')(10)
  deploy('other', 'https://a.test')(7)
  deploy('new')(5)
  expect(await readCauses()).toEqual(['new_web is crashing', 'old_web is crashing'])
})

test('shows a stack-scoped token only its current sites, without the causes of other stacks', async () => {
  const { uptime, deploy, readCauses } = openUptime()
  deploy('old')(10)
  deploy('new')(5)
  expect(await readCauses('new')).toEqual(['new_web is crashing', ''])
  expect(await readCauses('old')).toEqual([])
  expect(await uptime.handlers.uptime(input, contextOf('new'))).toHaveLength(1)
  expect(await uptime.handlers.uptime(input, contextOf('old'))).toEqual([])
})

test('drops a result that arrives after the connection was pointed to another swarm', async () => {
  const { deploy, readCauses } = openUptime()
  const record = deploy('old')
  deploy('new')
  record(5)
  expect(await readCauses()).toEqual([])
})

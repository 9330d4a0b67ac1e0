// Another tool changes a service while an operation waits for it.
import { beforeAll, expect, it, vi } from 'vitest'
import { withPath, type Json } from '#shared/util/json.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import * as watchers from '#core/actions/watchServiceUpdate.ts'
import * as rawServices from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../services/index.ts'

beforeAll(startFastClock)
vi.setConfig({ testTimeout: 60_000 })

const { watchServiceUpdate } = watchers
const service = 'shop_web'
const replace = (spec: Json) => withPath(spec, ['TaskTemplate', 'ContainerSpec', 'Image'], 'web:9')
const scale = (spec: Json) => withPath(spec, ['Mode', 'Replicated', 'Replicas'], 2)
const source = (tag: number) => ({
  files: [
    { path: 'compose.yml', text: `services: { web: { image: "web:${tag}" }, api: { image: "api:1" } }` },
  ],
  compose: ['compose.yml'],
})

/** Makes one change, either before the first poll or when the first service has converged. */
function interfere(moment: 'start' | 'end', name: string, change: (spec: Json) => Json): void {
  let isDone = false
  const apply = ({ Spec }: rawServices.RawService) => rawServices.rawSpec.parse(change(Spec))
  vi.spyOn(watchers, 'watchServiceUpdate').mockImplementation((...options) => {
    const poller = watchServiceUpdate(...options)
    return {
      ...poller,
      poll: async (engine, nodes, signal, history) => {
        const poll = () => poller.poll(engine, nodes, signal, history)
        const status = moment === 'end' ? await poll() : null
        if (!isDone && status?.state !== 'running') {
          isDone = true
          const { intercept: _, ...otherTool } = engine
          await updateServiceSpec(otherTool, name, { apply }, signal)
        }
        return status ?? poll()
      },
    }
  })
}

async function deployShop() {
  const shop = await (await startSharedSwarm()).connect('ana')
  await shop.deploy(source(1))
  return shop
}

it.each([
  ['superseded', 'start', service, replace],
  ['superseded', 'end', service, replace],
  ['superseded', 'end', 'shop_api', replace],
  ['converged', 'start', service, scale],
] as const)('a deploy is %s after a change at the %s to %s', async (state, moment, name, change) => {
  const shop = await deployShop()
  interfere(moment, name, change)
  const undo = state === 'converged' ? { kind: 'stack.restore' } : null
  expect(await shop.deploy(source(2))).toMatchObject({ state, undo })
})

it('an image change and a rollback fail if the spec is replaced before the first poll', async () => {
  const shop = await deployShop()
  for (const action of [{ kind: 'service.image', image: 'web:2' }, { kind: 'service.rollback' }] as const) {
    interfere('start', service, replace)
    expect(await shop.run({ ...action, service, stackFile: false })).toMatchObject({ state: 'superseded' })
  }
})

it('a deploy records its request without reading the service again', async () => {
  const shop = await deployShop()
  const read = vi.spyOn(rawServices, 'readService')
  expect(await shop.deploy(source(2))).toMatchObject({ state: 'converged' })
  expect(read).not.toHaveBeenCalled()
})

// Each undo brings the earlier state back, and is refused after a colleague's change.
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { action as actionSchema, type ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { withPath } from '#shared/util/json.ts'
import { startFastClock } from '#testing/fastClock.ts'
import type { LabApp } from '#testing/lab/labApp.ts'
import { startDemoShop } from '#testing/settled/templateFixture.ts'
import { clientOf, runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'
import type { Engine } from '#core/docker/engine.ts'
import { rawSpec, readService, type RawService } from '#core/state/read/rawService.ts'
import { changeNode } from '../nodes/index.ts'
import { serializeVersion, updateServiceSpec } from '../services/index.ts'
import * as undoVersions from './undoVersions.ts'

beforeAll(startFastClock)
vi.setConfig({ testTimeout: 120_000 })

const { signal } = new AbortController()
const [stack, web, db] = ['shop', 'shop_web', 'shop_db']
const data = { from: 'generated' } as const

async function start() {
  const deck = await startDemoShop('desktop')
  const { actions, nodes } = clientOf(deck)
  const manager = await nodes.get({ connectionId: deck.connectionId, node: 'node1' })
  const toRequest = ({ id, undo }: Operation) => ({
    connectionId: deck.connectionId,
    action: actionSchema.parse(undo),
    undoes: id,
  })
  return {
    deck,
    engine: await (await deck.app.nodeHost(deck.connectionId, manager.id, signal)).engine(signal),
    previewUndo: (operation: Operation) => actions.preview(toRequest(operation)),
    runUndo: async (operation: Operation) =>
      deck.until(await actions.run(toRequest(operation)), ({ state }) => state !== 'running'),
  }
}

const setLabel = (service: string) => (engine: Engine) =>
  updateServiceSpec(
    engine,
    service,
    { apply: ({ Spec }) => rawSpec.parse(withPath(Spec, ['Labels', 'hotfix'], '1')) },
    signal,
  )
const createSecret = (Name: string, Labels = {}) => ({ Name, Labels, Data: btoa('real') })
const newImage = { kind: 'service.image', service: web, image: 'nginx:1.27' } as const
const mount = { kind: 'volume.mount', service: web, name: 'exports', target: '/exports' } as const

async function findLastOperation(deck: LabApp): Promise<Operation> {
  for await (const { operations } of clientOf(deck).actions.watch()) return operations.at(-1)!
  throw new Error('The stream of operations ended.')
}

interface Case {
  readonly actions: readonly ActionInput[]
  readonly changed: string
  readonly interfere: (engine: Engine) => Promise<unknown>
}
const onWeb = (...actions: ActionInput[]): Case => ({
  actions,
  changed: `service ${web}`,
  interfere: setLabel(web),
})

const CASES: Record<string, Case> = {
  'an image change': onWeb(newImage),
  'a rollback': onWeb(newImage, { kind: 'service.rollback', service: web }),
  'an edit': onWeb({ kind: 'service.edit', service: web, changes: [{ field: 'env', name: 'A', to: '1' }] }),
  'a scale': onWeb({ kind: 'service.scale', service: web, replicas: 4 }),
  'a mount': onWeb({ ...mount, readOnly: true }),
  'an unmount': onWeb(
    { ...mount, readOnly: true },
    { kind: 'volume.unmount', service: web, target: '/exports' },
  ),
  'a stop': onWeb({ kind: 'stack.stop', stack }),
  'a start': onWeb({ kind: 'stack.stop', stack }, { kind: 'stack.start', stack }),
  'a new service': {
    actions: [
      { kind: 'service.create', draft: { name: 'new', image: 'nginx:1.27', mode: { kind: 'global' } } },
    ],
    changed: 'service new',
    interfere: async (engine) => {
      const { Spec } = await readService(engine, 'new', signal)
      await engine.docker.getService('new').remove()
      await engine.docker.createService(Spec as object)
    },
  },
  'a new secret': {
    actions: [{ kind: 'secret.create', name: 'api_key', data }],
    changed: 'secret api_key',
    interfere: async ({ docker }) => {
      await docker.getSecret('api_key').remove()
      await docker.createSecret(createSecret('api_key'))
    },
  },
  'a new config': {
    actions: [{ kind: 'config.create', name: 'page', data }],
    changed: 'config page',
    interfere: async ({ docker }) => {
      await docker.getConfig('page').remove()
      await docker.createConfig(createSecret('page'))
    },
  },
  'a new network': {
    actions: [{ kind: 'network.create', name: 'back' }],
    changed: 'network back',
    interfere: async ({ docker }) => {
      await docker.getNetwork('back').remove()
      await docker.createNetwork({ Name: 'back', Driver: 'overlay' })
    },
  },
  'a drain': {
    actions: [{ kind: 'node.drain', node: 'node3' }],
    changed: 'node node3',
    interfere: (engine) =>
      changeNode(engine, 'node3', ({ Spec }) => ({ ...Spec, Availability: 'pause' }), signal),
  },
}

describe.each(Object.entries(CASES))('the undo of %s', (_, { actions, changed, interfere }) => {
  async function setUp() {
    const context = await start()
    const readWeb = async () => serializeVersion((await readService(context.engine, web, signal)).Spec)
    for (const action of actions.slice(0, -1)) await runToSuccess(context.deck, action)
    const before = await readWeb()
    const operation = await runToSuccess(context.deck, actions.at(-1)!)
    const { consequences } = await context.previewUndo(operation)
    expect(consequences.map(({ text }) => text).join()).not.toContain('could not be checked')
    return { ...context, readWeb, before, operation }
  }

  it('brings the earlier state back, despite a change elsewhere', async () => {
    const { engine, runUndo, readWeb, before, operation } = await setUp()
    await engine.docker.createSecret(createSecret('other', { [STACK_LABEL]: stack }))
    expect(await runUndo(operation)).toMatchObject({ state: 'converged' })
    expect(await readWeb()).toBe(before)
  })

  it('is refused after a colleague’s change', async () => {
    const { engine, previewUndo, runUndo, readWeb, operation } = await setUp()
    await interfere(engine)
    const afterChange = await readWeb()
    const refusal = { code: 'engine.conflict', message: expect.stringContaining(`the ${changed} changed`) }
    await expect(previewUndo(operation)).rejects.toMatchObject(refusal)
    await expect(runUndo(operation)).rejects.toMatchObject(refusal)
    expect(await readWeb()).toBe(afterChange)
  })
})

describe('the undo of a first deploy', () => {
  it('is refused if a colleague has added to the stack', async () => {
    const { deck, engine, previewUndo } = await start()
    const deploy = await findLastOperation(deck)
    expect(await previewUndo(deploy)).toMatchObject({ typedName: stack })
    await engine.docker.createSecret(createSecret('shop_key', { [STACK_LABEL]: stack }))
    await expect(previewUndo(deploy)).rejects.toThrow('the secret shop_key changed')
  })

  it.each<[string, (deck: LabApp) => Promise<unknown>]>([
    ['a move', (deck) => runToSuccess(deck, { kind: 'service.move', service: db, node: 'node3' })],
    ['a new image', (deck) => runToSuccess(deck, newImage)],
    [
      'a rollback',
      async (deck) => {
        const [first] = await clientOf(deck).stacks.revisions({ connectionId: deck.connectionId, stack })
        await runToSuccess(deck, { kind: 'stack.restore', stack, revision: first!.id })
      },
    ],
  ])('is withdrawn after %s', async (_, change) => {
    const { deck, runUndo } = await start()
    const deploy = await findLastOperation(deck)
    await change(deck)
    expect(await deck.get(deploy)).toMatchObject({ undo: null })
    await expect(runUndo(deploy)).rejects.toMatchObject({ code: 'engine.conflict' })
  })
})

it('refuses the undo of a rollback if a reverted change has replaced the previous version', async () => {
  const { deck, engine, previewUndo } = await start()
  await runToSuccess(deck, newImage)
  const rollback = await runToSuccess(deck, { kind: 'service.rollback', service: web })
  await previewUndo(rollback)
  const { Spec } = await readService(engine, web, signal)
  await setLabel(web)(engine)
  await updateServiceSpec(engine, web, { apply: () => Spec }, signal)
  await expect(previewUndo(rollback)).rejects.toMatchObject({ code: 'engine.conflict' })
})

it('withdraws an undo that would roll back to another version than the one before', async () => {
  const { deck, engine } = await start()
  await runToSuccess(deck, { ...mount, readOnly: true })
  const unmount = await deck.run({ kind: 'volume.unmount', service: web, target: '/exports' })
  // Scaling does not supersede the operation, but it replaces Docker's previous version.
  const apply = ({ Spec }: RawService) => rawSpec.parse(withPath(Spec, ['Mode', 'Replicated', 'Replicas'], 5))
  await updateServiceSpec(engine, web, { apply }, signal)
  expect(await deck.until(unmount, ({ undo }) => undo === null, 20_000)).toMatchObject({ state: 'converged' })
})

it('offers no undo for a start or stop that left some services alone', async () => {
  const { deck } = await start()
  for (const kind of ['stack.stop', 'stack.start'] as const) {
    await runToSuccess(deck, { kind: 'stack.stop', stack })
    await runToSuccess(deck, { kind: 'service.scale', service: web, replicas: 1 })
    expect(await runToSuccess(deck, { kind, stack })).toMatchObject({ undo: null })
  }
})

it('warns if the versions could not be recorded', async () => {
  const { deck, previewUndo } = await start()
  await previewUndo(await findLastOperation(deck))
  vi.spyOn(undoVersions, 'readVersions').mockRejectedValueOnce(new Error('The connection was lost.'))
  const { consequences } = await previewUndo(await runToSuccess(deck, newImage))
  expect(consequences.at(-1)).toMatchObject({ tone: 'warn', text: expect.stringContaining('not be checked') })
})

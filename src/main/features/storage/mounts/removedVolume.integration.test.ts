// Returns a service on the demo swarm to a volume that it has left.
import { beforeAll, expect, it } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { startDemoShop } from '#testing/settled/templateFixture.ts'
import { clientOf, runToSuccess, toSource } from '#testing/storage/volumeMigrationFixture.ts'

beforeAll(startFastClock)

const WARNING = 'No node has the volume blog_data, so blog_web will start with an empty one.'
const stackFile = (volumes: string): string => `services:
  web: { image: nginx, volumes: [${volumes}], deploy: { placement: { constraints: [node.hostname==node2] } } }
volumes: { data: {} }`

it('warns in a rollback or undo once the volume is removed', async () => {
  const deck = await startDemoShop()
  const { actions, stacks } = clientOf(deck)
  const { connectionId } = deck
  const request = { connectionId, stack: 'blog', prune: false, resolveImage: 'never' } as const
  const plan = await stacks.plan({ ...request, source: toSource(stackFile('data:/data')) })
  await runToSuccess(deck, { kind: 'stack.deploy', stack: 'blog', plan: plan.id })
  const revision = (await stacks.revisions({ connectionId, stack: 'blog' }))[0]?.id ?? ''
  const changes = [{ field: 'mounts', to: [] }]
  const edit = await runToSuccess(deck, action.parse({ kind: 'service.edit', service: 'blog_web', changes }))
  const to = [{ type: 'volume', source: 'blog_data', target: '/data' }]
  const undo = action.parse({ kind: 'service.edit', service: 'blog_web', changes: [{ field: 'mounts', to }] })
  const findWarnings = async (): Promise<boolean[]> =>
    [
      await deck.preview({ kind: 'service.rollback', service: 'blog_web' }),
      await actions.preview({ connectionId, action: undo, undoes: edit.id }),
      await deck.preview(action.parse({ kind: 'stack.restore', stack: 'blog', revision })),
      // An ordinary edit is expected to create the volume.
      await deck.preview(undo),
    ].map((preview) => JSON.stringify(preview).includes(WARNING))

  expect(await findWarnings()).toEqual([false, false, false, false])
  await runToSuccess(deck, {
    kind: 'volume.remove',
    volumes: [{ node: 'node2', name: 'blog_data' }],
    force: true,
  })
  expect(await findWarnings()).toEqual([true, true, true, false])
}, 120_000)

// A refusal that can be overridden must never be a dead end in the window.
import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import { emptyForm, toDraft } from '../services/form/formValues.ts'
import { AppError } from '#shared/errors.ts'
import { override, overrideFix } from '#shared/fix.ts'
import { preview } from '#testing/renderer/previewFixture.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { SelectedActionDialog } from './SelectedActionDialog.tsx'

const overridable = action.options.flatMap(({ shape }) =>
  Object.keys(shape)
    .filter((field) => /^(?:force$|(?:accept|allow|ignore|skip)[A-Z])/.test(field))
    .map((field) => [shape.kind.value, field] as const),
)

/** Enough fields for every action. */
const FIELDS = {
  app: 'shop',
  source: { url: 'https://git.example/shop' },
  context: 'a',
  commit: 'a'.repeat(12),
  type: 'dockerfile',
  dockerfile: 'FROM scratch',
  port: 80,
  engine: 'redis',
  service: 'web',
  services: ['web'],
  replicas: 2,
  image: 'web:2',
  changes: [{ field: 'update.order', to: 'stop-first' }],
  task: 't1',
  node: 'n1',
  availability: 'pause',
  role: 'worker',
  stack: 'shop',
  plan: 'p1',
  revision: 'r1',
  secret: 'key',
  config: 'page',
  data: { from: 'version', name: 'key' },
  volume: 'data',
  name: 'next',
  options: {},
  target: '/data',
  volumes: [{ node: 'n1', name: 'data', location: 'nas:/data' }],
  pins: [{ service: 'web', node: 'n1' }],
  destination: 'disk',
  copy: 'a',
  into: { kind: 'inPlace' },
  draft: Reflect.get(toDraft({ ...emptyForm, name: 'web', image: 'web:2' }), 'draft'),
}

const extras: Record<string, object> = {
  'app.deploy': { target: undefined, volumes: undefined },
  'app.settings': { target: undefined, volumes: undefined },
  'app.settle': { keep: 'present' },
  'volume.migrate': { copy: true },
  'node.labels': { labels: {} },
}

// The rebuild's dialog first loads a proposal, and then uses the same form.
test.each(overridable.filter(([kind]) => kind !== 'cluster.rebuild'))(
  'the dialog of %s offers %s',
  async (kind, name) => {
    const field = override.parse(name)
    const view = renderCluster(
      <SelectedActionDialog
        connectionId="c1"
        actions={[action.parse({ ...FIELDS, ...extras[kind], kind })]}
        onTitle={() => {}}
        onClose={() => {}}
      />,
      {
        answers: {
          'actions.preview': (input: { action: Record<string, unknown> }) => {
            if (input.action[field] === true) return preview()
            throw new AppError('data.atRisk', 'Refused.', { fixes: [overrideFix(field, 'Override')] })
          },
        },
      },
    )
    await userEvent.click(await screen.findByRole('checkbox', { name: 'Override' }))
    await userEvent.click(await screen.findByRole('button', { name: 'Do it' }))
    await waitFor(() =>
      expect(view.inputsOf('actions.run')).toMatchObject([{ action: { kind, [field]: true } }]),
    )
  },
)

test('a page that runs such an action without a dialog asks for consent itself', () => {
  // `useRunWithoutConfirm` in useApps.ts is only for actions that restart nothing.
  const files = import.meta.glob<string>(['../**/*.{ts,tsx}', '!**/*.test.*', '!**/useApps.ts'], {
    query: '?raw',
    import: 'default',
    eager: true,
  })
  const pages = Object.entries(files)
    .filter(([, text]) => /(?:actions\.run|useRunActions)\(/.test(text))
    .filter(([, text]) => overridable.some(([kind]) => text.includes(`kind: '${kind}'`)))
  expect(pages.length).toBeGreaterThan(2)
  expect(pages.flatMap(([path, text]) => (text.includes('useRiskConsent(') ? [] : path))).toEqual([])
})

test('a refusal opens the dialog of its fix, and returns afterward', async () => {
  const fixes = [
    { kind: 'action', label: 'Restart web…', action: { kind: 'service.restart', service: 'web' } },
  ] as const
  const refusal = new AppError('volume.inUse', 'In use.', { fixes }).toData()
  const removal = { kind: 'volume.remove', volumes: [{ node: 'n1', name: 'data' }] } as const
  renderCluster(<ActionButton action={action.parse(removal)}>Remove…</ActionButton>, {
    answers: {
      'actions.preview': (input: { action: { kind: string } }) =>
        preview(input.action.kind === removal.kind ? { confirm: 'Remove', refusal } : { confirm: 'Restart' }),
    },
  })
  const click = async (name: string) => userEvent.click(await screen.findByRole('button', { name }))
  await click('Remove…')
  await click('Restart web…')
  expect(await screen.findByRole('button', { name: 'Restart' })).toBeEnabled()
  await click('Cancel')
  expect(await screen.findByRole('button', { name: 'Remove' })).toBeDisabled()
})

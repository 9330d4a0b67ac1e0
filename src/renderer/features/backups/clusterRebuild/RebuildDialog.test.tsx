import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import type { DefinitionSummary } from '#shared/storage/clusterDefinitionManifest.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { sampleOperation } from '#testing/shared/samples.ts'
import { proposeDefinition } from './selectClusterDefinition.ts'
import { RebuildDialog } from './RebuildDialog.tsx'

const definition = (day: number, changes: Partial<DefinitionSummary> = {}): DefinitionSummary => ({
  format: 1,
  destination: 'disk',
  path: `prod/day${day}.json`,
  createdAt: `2026-01-0${day}T03:00:00.000Z`,
  cluster: 'prod',
  swarmId: 'prod',
  stack: null,
  stacks: ['shop'],
  nodes: [],
  serviceCount: 2,
  secretValues: false,
  missingCount: 0,
  lostCount: 0,
  backups: [],
  images: [],
  storedBytes: 1,
  sha256: '',
  ...changes,
})
const definitions = [
  definition(4, { fileProblem: 'missing' }),
  definition(3, { stack: 'shop' }),
  definition(2),
  definition(1, { swarmId: 'staging' }),
]
const answers = {
  'backups.definitions': () => definitions,
  'backups.destinations': () => [
    {
      name: 'disk',
      place: { kind: 'folder', path: '/backups' },
      encrypted: true,
      seenAt: null,
      problem: null,
      copies: 0,
      storedBytes: 0,
    },
  ],
  'rebuild.propose': () => ({
    nodes: [{ key: 'old', hostname: 'db1', role: 'worker', data: ['shop_db'], proposed: 'n1' }],
    secrets: [{ name: 'password', services: ['shop_db'], isDatabasePassword: true }],
    backups: [
      {
        key: 'database:shop_db',
        name: 'shop_db',
        options: [
          { path: 'small', node: 'db2', createdAt: '2026-01-03T03:00:00.000Z', bytes: 900, empty: true },
          { path: 'full', node: 'db1', createdAt: '2026-01-02T03:00:00.000Z', bytes: 2048, empty: false },
        ],
        proposed: 'full',
      },
    ],
  }),
  'actions.preview': () => ({
    title: '',
    intro: 'The plan',
    consequences: [],
    commands: [],
    confirm: 'Restore',
    destructive: false,
    typedName: null,
    note: null,
    asOf: '2026-01-01T10:00:00.000Z',
  }),
  'actions.run': () => sampleOperation(),
}

it('proposes the newest usable backup of a whole cluster, and prefers the current swarm', () => {
  expect(proposeDefinition(definitions, 'new', undefined)?.path).toBe('prod/day2.json')
  expect(proposeDefinition(definitions, 'staging', 'shop')?.path).toBe('prod/day1.json')
})

it('restores a stack with the displayed nodes and the chosen backup once its secrets are entered', async () => {
  const page = renderCluster(<RebuildDialog connectionId="c1" stack="shop" onClose={() => {}} />, { answers })
  await screen.findByText('The plan')
  const restore = screen.getByRole('button', { name: 'Restore' })
  expect(restore).toBeDisabled()
  const backup = screen.getByLabelText<HTMLInputElement>('Backup of shop_db', { selector: 'input' })
  expect(backup.value).toMatch(/^2(.0)? KiB · db1/)
  await userEvent.click(backup)
  await userEvent.click(await screen.findByText(/^Empty · db2/))
  await userEvent.type(screen.getByLabelText('password'), 'pw')
  await waitFor(() => expect(restore).toBeEnabled())
  await userEvent.click(restore)
  const scope = { kind: 'stack', stack: 'shop', copy: 'prod/day3.json' }
  await waitFor(() =>
    expect(page.inputsOf('actions.run')).toMatchObject([
      {
        action: {
          scope,
          nodes: { old: 'n1' },
          secrets: { password: 'pw' },
          backups: { 'database:shop_db': 'small' },
        },
      },
    ]),
  )
})

it('explains that no backup contains the stack', async () => {
  renderCluster(<RebuildDialog connectionId="c1" stack="blog" onClose={() => {}} />, { answers })
  await screen.findByText('disk has no backup that can recreate stack blog')
  expect(screen.getByRole('button', { name: 'Restore' })).toBeDisabled()
})

import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import type { ActionOf } from '#shared/actions/index.ts'
import { dataWithBackups, destinationState } from '#testing/renderer/backupFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { InitialTriggerContext } from '../ruleTriggers/useTrigger.ts'
import { BackUpDialog, type BackUpDialogProps } from './BackUpDialog.tsx'

const uploads = dataWithBackups()
const answers = {
  'backups.previewRetention': () => ({
    tone: 'warn',
    text: 'The next run deletes 1 older backup.',
    detail: '',
  }),
  'actions.preview': () => ({
    title: 'Back up all data?',
    intro: '',
    consequences: [],
    commands: [],
    confirm: 'Back up all data',
    destructive: false,
    typedName: null,
    note: null,
    asOf: '2026-01-01T10:00:00.000Z',
  }),
  'automation.readSchedule': () => ({
    cron: '0 3 * * *',
    words: 'daily at 03:00',
    timeZone: 'UTC',
    next: [],
  }),
}
const base = { kind: 'backup.create', sources: [], destination: 'disk', meanwhile: 'run', hostFolders: true }

function open(when: 'now' | 'schedule', more: Partial<BackUpDialogProps> = {}, encrypted = false) {
  const control = { close: () => {}, setTitle: () => {}, setLocked: () => {} }
  return renderCluster(
    <InitialTriggerContext value={when}>
      <BackUpDialog
        connectionId="c1"
        selection={{ kind: 'sources', sources: [] }}
        control={control}
        {...more}
      />
    </InitialTriggerContext>,
    {
      answers: {
        ...answers,
        'backups.read': () => [
          {
            nodes: [],
            data: [uploads],
            unsupported: [],
            destinations: [destinationState({ encrypted })],
            ended: true,
          },
        ],
      },
    },
  )
}

async function press(name: string): Promise<void> {
  await waitFor(() => expect(screen.getByRole('button', { name })).toBeEnabled())
  await userEvent.click(screen.getByRole('button', { name }))
}

it.each([
  [false, base],
  [true, { ...base, keep: { copies: 7, days: 0 } }],
])('sends `keep` with a manual backup only on request (%s)', async (deletes, action) => {
  const { inputsOf } = open('now')
  const checkbox = await screen.findByRole('checkbox', { name: 'Delete older manual backups' })
  if (deletes) await userEvent.click(checkbox)
  await press('Back up all data')
  expect(inputsOf('actions.run')).toEqual([{ connectionId: 'c1', action }])
})

it('includes secrets if the destination is encrypted', async () => {
  const { inputsOf } = open('now', {}, true)
  await screen.findByRole('combobox', { name: 'Destination' })
  await press('Back up all data')
  expect(inputsOf('actions.run')).toMatchObject([{ action: { secretValues: true } }])
})

it('does not add secrets to a saved rule', async () => {
  const onApply = vi.fn()
  const action: ActionOf<'backup.create'> = {
    kind: 'backup.create',
    sources: [],
    destination: 'disk',
    meanwhile: 'run',
  }
  open('now', { editing: { rule: { id: 'nightly', nextAt: null }, action, stacks: [], onApply } }, true)
  expect(await screen.findByRole('checkbox', { name: 'Include secret values' })).not.toBeChecked()
})

it('saves a new rule with a retention policy and a restore test, and shows no deletions in its preview', async () => {
  const { inputsOf } = open('schedule')
  await press('Create rule')
  await waitFor(() =>
    expect(inputsOf('automation.add')).toMatchObject([
      { actions: [{ keep: { copies: 7, days: 0 }, testEveryDays: 7 }] },
    ]),
  )
  expect(JSON.stringify(inputsOf('actions.preview'))).not.toContain('keep')
})

it('reports a selected service that has no data to back up', async () => {
  const { inputsOf } = open('now', { selection: { kind: 'services', names: ['web', 'wiki'] } })
  await press('Back up all data')
  const action = { ...base, sources: [uploads.source], reportedServices: ['wiki'] }
  expect(inputsOf('actions.preview').at(-1)).toMatchObject({ action })
  expect(inputsOf('actions.run')).toEqual([{ connectionId: 'c1', action }])
})

it("edits a rule's action, previews its deletions and keeps its other fields", async () => {
  const action: ActionOf<'backup.create'> = {
    kind: 'backup.create',
    sources: [],
    stack: 'shop',
    destination: 'disk',
    keep: { copies: 30, days: 90 },
    testEveryDays: 3,
    meanwhile: 'pause',
  }
  const onApply = vi.fn()
  const { inputsOf } = open('now', {
    editing: { rule: { id: 'nightly', nextAt: null }, action, stacks: [], onApply },
  })
  await userEvent.type(await screen.findByLabelText('Backups to keep'), '0')
  await screen.findByText('The next run deletes 1 older backup.')
  expect(inputsOf('backups.previewRetention').at(-1)).toMatchObject({
    ruleId: 'nightly',
    action: { keep: { copies: 300 } },
  })
  await press('Apply')
  await waitFor(() => expect(onApply).toHaveBeenCalledWith({ ...action, keep: { copies: 300, days: 90 } }))
})

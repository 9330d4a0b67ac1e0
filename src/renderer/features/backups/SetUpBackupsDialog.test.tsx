import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { DestinationDraft } from '#shared/model/data/backupDestination.ts'
import type { AutomationDraft } from '#shared/state/automation.ts'
import type { DestinationState } from '#shared/storage/backupOverview.ts'
import { change } from '#testing/renderer/apiFixtures.ts'
import { backupRule, dataWithBackups, destinationState } from '#testing/renderer/backupFixtures.ts'
import {
  accessibilityFindings,
  renderCluster,
  threeManagers,
  type FakeHandlers,
} from '#testing/renderer/renderCluster.tsx'
import { SetUpBackupsDialog } from './SetUpBackupsDialog.tsx'

const run = {
  id: 1,
  ruleId: 'r1',
  ruleName: '',
  trigger: 'manual',
  why: '',
  beganAt: '2026-01-01T10:00:00.000Z',
  endedAt: null,
  outcome: 'running',
  detail: '',
  log: [],
}

function open(answers: FakeHandlers = {}, saved: DestinationState[] = []) {
  const onClose = vi.fn()
  const view = renderCluster(<SetUpBackupsDialog connectionId="c1" onClose={onClose} />, {
    answers: {
      'backups.destinations': () => saved,
      'backups.saveDestination': ({ name, place, passphrase }: DestinationDraft) => {
        saved.push(destinationState({ name, place, encrypted: passphrase !== undefined }))
        return saved.at(-1)
      },
      'backups.read': () => [
        {
          nodes: [],
          data: [dataWithBackups({ sizeBytes: 2048 })],
          unsupported: [],
          destinations: saved,
          ended: true,
        },
      ],
      'backups.previewData': () => [],
      'automation.watch': () => [{ rules: [], runs: [], followsLabels: false }],
      'automation.readSchedule': () => ({
        cron: '0 3 * * *',
        words: 'daily at 03:00',
        timeZone: 'UTC',
        next: [],
      }),
      'automation.add': (draft: AutomationDraft) => ({ ...draft, id: 'r1', by: 'deploy' }),
      'automation.run': () => run,
      ...answers,
    },
  })
  return { ...view, onClose }
}

async function start(): Promise<void> {
  const button = screen.getByRole('button', { name: 'Start backups' })
  await waitFor(() => expect(button).toBeEnabled())
  await userEvent.click(button)
}

async function enter(label: string, text: string): Promise<void> {
  await userEvent.click(await screen.findByLabelText(label, { selector: 'input:not([type=radio])' }))
  await userEvent.paste(text)
}

function failOnce<Input>(then: (input: Input) => unknown) {
  return vi.fn(then).mockImplementationOnce(() => Promise.reject(new AppError('internal', 'It broke.')))
}

it('continues after a failed step, without a second destination or rule', async () => {
  const { inputsOf, onClose } = open({
    'automation.add': failOnce((draft: AutomationDraft) => ({ ...draft, id: 'r1', by: 'deploy' })),
    'automation.run': failOnce(() => run),
  })
  await enter('Folder', '/mnt/vault/')
  await enter('Passphrase', 'correct horse')
  await enter('Repeat the passphrase', 'correct horse')
  await screen.findByText('Daily at 03:00: all data, stack files and secrets (2 KiB). Keeps 7.')
  expect(await accessibilityFindings()).toEqual([])
  await start()
  await screen.findByText('It broke.')
  await start()
  await screen.findByText(/^The rule “Back up all data” will run now/)
  await screen.findByText('It broke.')
  await start()
  await waitFor(() => expect(onClose).toHaveBeenCalled())
  expect(inputsOf('backups.saveDestination')).toMatchObject([
    { name: 'vault', isNew: true, passphrase: 'correct horse' },
  ])
  const actions = [
    { destination: 'vault', hostFolders: true, secretValues: true, testVolumes: true, keep: { copies: 7 } },
  ]
  expect(inputsOf('automation.add')).toMatchObject([{ actions }, { actions, when: { cron: '0 3 * * *' } }])
  expect(inputsOf('automation.run')).toEqual([{ id: 'r1' }, { id: 'r1' }])
}, 30_000)

it('leaves out secrets without a passphrase, and shows what the backup cannot read', async () => {
  const { inputsOf, onClose } = open({
    'backups.previewData': () => [{ tone: 'bad', text: 'Cannot back up volumes of node2.', detail: '' }],
  })
  await enter('Folder', '/mnt/vault')
  await userEvent.click(screen.getByRole('switch', { name: /^Encrypt/ }))
  await waitFor(() =>
    expect(screen.getByRole('list', { name: 'Warnings' })).toHaveTextContent(/node2.*only with a passphrase/),
  )
  await start()
  await waitFor(() => expect(onClose).toHaveBeenCalled())
  expect(JSON.stringify([inputsOf('backups.saveDestination'), inputsOf('automation.add')])).not.toMatch(
    /passphrase|secretValues|images/,
  )
}, 30_000)

it('preselects incremental backups for S3, and requires a passphrase for them', async () => {
  const { inputsOf, onClose } = open()
  await userEvent.click(await screen.findByRole('switch', { name: /^Encrypt/ }))
  await userEvent.click(screen.getByText('S3 storage'))
  await enter('Address', 'https://s3.invalid')
  await enter('Bucket', 'vault')
  await enter('Access key', 'key')
  expect(screen.getByRole('checkbox', { name: 'Incremental backups (recommended)' })).toBeChecked()
  await start()
  await screen.findByText('Incremental backups need a passphrase.')
  await enter('Passphrase', 'correct horse')
  await enter('Repeat the passphrase', 'correct horse')
  await start()
  await waitFor(() => expect(onClose).toHaveBeenCalled())
  expect(inputsOf('backups.saveDestination')).toMatchObject([
    { incremental: true, passphrase: 'correct horse' },
  ])
}, 30_000)

it('runs an existing rule without changing how many backups it keeps', async () => {
  const { calls, onClose } = open(
    { 'automation.watch': () => [{ rules: [backupRule({ on: false })], runs: [], followsLabels: false }] },
    [destinationState({ name: 'other', encrypted: true }), destinationState()],
  )
  await screen.findByText(/will be turned on and run now/)
  await start()
  await waitFor(() => expect(onClose).toHaveBeenCalled())
  expect(calls.filter(({ name }) => /automation\.(?:add|change|run)|saveDestination/.test(name))).toEqual([
    { name: 'automation.change', input: { id: 'r1', to: { on: true } } },
    { name: 'automation.run', input: { id: 'r1' } },
  ])
})

it.each([true, false])(
  'saves a folder on the chosen machine, and warns if it holds the data (host: %s)',
  async (onHost) => {
    const { inputsOf, onClose } = open({
      'cluster.watch': () => [change({ reset: true, nodes: threeManagers })],
      'alwaysOn.status': () => [{ state: 'connected', name: 'node1', reason: null }],
    })
    await screen.findByText(/node1 also holds uploads/)
    if (!onHost) await userEvent.click(screen.getByRole('radio', { name: 'This computer' }))
    expect(screen.queryAllByText(/also holds|Backups run on node1/)).toHaveLength(onHost ? 2 : 0)
    await enter('Folder', '/mnt/vault')
    await userEvent.click(screen.getByRole('switch'))
    await start()
    await waitFor(() => expect(onClose).toHaveBeenCalled())
    expect(JSON.stringify(inputsOf('backups.saveDestination')).includes('"hostOf":"c1"')).toBe(onHost)
    expect(JSON.stringify(inputsOf('automation.add')).includes('"runOn":"local"')).toBe(!onHost)
  },
)

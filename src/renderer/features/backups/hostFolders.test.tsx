// Tests host folders in the backup dialog, the offer for older rules, and the restore dialog.
import { act, screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useSyncExternalStore } from 'react'
import { describe, expect, it, vi } from 'vitest'
import { backUpData } from '#shared/actions/backups.ts'
import { AppError } from '#shared/errors.ts'
import { automationState } from '#shared/state/automation.ts'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { change, service } from '#testing/renderer/apiFixtures.ts'
import {
  accessibilityFindings,
  renderCluster,
  threeManagers,
  type FakeHandlers,
} from '#testing/renderer/renderCluster.tsx'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { BackUpDialog, type BackUpDialogProps } from './BackUpDialog.tsx'
import { RestoreDialog } from './RestoreDialog.tsx'
import { SkippedHostFolders } from './SkippedHostFolders.tsx'

const GIB = 2 ** 30
const at = '2026-01-01T10:00:00.000Z'
const user = userEvent.setup({ delay: null })
const control = { close: () => {}, setTitle: () => {}, setLocked: () => {} }

const dataAt = (name: string, more: Partial<DataWithBackups> = {}): DataWithBackups => ({
  source: { kind: 'volume', volume: name, node: 'node1' },
  kind: 'volume',
  name,
  ...(name.startsWith('/') && { hostPath: name }),
  services: ['shop_web'],
  stack: 'shop',
  node: 'node1',
  image: null,
  version: null,
  sizeBytes: null,
  excluded: false,
  dataId: `volume:${name}@node1`,
  state: 'none',
  why: null,
  cluster: null,
  copies: [],
  ...more,
})
const uploads = dataAt('uploads')
const shop = dataAt('/srv/shop')
const wiki = dataAt('/srv/wiki', { stack: 'wiki', services: ['wiki_web'] })
const data = [uploads, shop, wiki]
const destination = {
  name: 'disk',
  place: { kind: 'folder', path: '/backups' },
  encrypted: false,
  seenAt: null,
  problem: null,
  copies: 0,
  storedBytes: 0,
}
const answers: FakeHandlers = {
  'backups.read': () => [{ nodes: [], data, unsupported: [], destinations: [destination], ended: true }],
  'backups.measureHostPath': ({ path }: { path: string }) =>
    path === '/srv/shop'
      ? { bytes: 5 * GIB, subfolders: [{ name: 'media', bytes: 4 * GIB }] }
      : { bytes: null, subfolders: [] },
  'backups.previewRetention': () => ({ tone: 'ok', text: 'Nothing is deleted.', detail: '' }),
  'actions.preview': () => ({
    title: 'Start?',
    intro: '',
    consequences: [],
    commands: [],
    confirm: 'Start',
    destructive: false,
    typedName: null,
    note: null,
    asOf: at,
  }),
}
const backup = (fields: object) =>
  backUpData.schema.parse({ kind: 'backup.create', sources: [], destination: 'disk', ...fields })
const checkbox = (name: string) => screen.findByRole('checkbox', { name })

async function press(name: string): Promise<void> {
  await waitFor(() => expect(screen.getByRole('button', { name })).toBeEnabled())
  await user.click(screen.getByRole('button', { name }))
}

const openBackUp = (props: Partial<BackUpDialogProps>, more: FakeHandlers = {}) =>
  renderCluster(
    <BackUpDialog
      connectionId="c1"
      selection={{ kind: 'sources', sources: [] }}
      control={control}
      {...props}
    />,
    { answers: { ...answers, ...more } },
  )

describe('the backup dialog', () => {
  it('leaves out a mount, a listed subfolder and a typed path', async () => {
    const { inputsOf } = openBackUp({})
    await screen.findByText('Size unknown')
    await user.click(await checkbox('/srv/wiki'))
    await press('Subfolders of /srv/shop')
    await user.click(await checkbox('/srv/shop/media'))
    expect(screen.getByRole('group', { name: 'Host folders' })).toHaveTextContent(/5 GiB.*media4 GiB/)
    const field = screen.getByLabelText('Folder to leave out')
    await user.type(field, '/srv/shopping{Enter}')
    expect(field).toBeInvalid()
    await user.clear(field)
    await user.type(field, '/srv/shop/var//cache/{Enter}')
    expect(await checkbox('/srv/shop/var/cache')).not.toBeChecked()
    expect(await accessibilityFindings()).toEqual([])
    await press('Start')
    const exclude = ['/srv/wiki', '/srv/shop/media', '/srv/shop/var/cache']
    expect(inputsOf('actions.run')).toEqual([
      { connectionId: 'c1', action: backup({ hostFolders: true, exclude }) },
    ])
  })

  it('lists only the folders of the stack, and does not wait for their sizes', async () => {
    const size = Promise.withResolvers()
    const { inputsOf } = openBackUp(
      { selection: { kind: 'stack', name: 'shop' } },
      { 'backups.measureHostPath': () => size.promise },
    )
    await screen.findByText('Measuring…')
    expect(screen.queryByText('/srv/wiki')).toBeNull()
    await waitFor(() => expect(screen.getByRole('button', { name: 'Start' })).toBeEnabled())
    act(() => size.reject(new AppError('link.lost', 'node1 does not respond.')))
    await press('Could not measure. Retry')
    expect(inputsOf('backups.measureHostPath')).toHaveLength(2)
  })

  it('includes the folders of a service, and omits one that is left out', async () => {
    const { inputsOf } = openBackUp({ selection: { kind: 'services', names: ['shop_web', 'wiki_web'] } })
    await user.click(await checkbox('/srv/wiki'))
    await press('Start')
    expect(inputsOf('actions.run')).toMatchObject([{ action: { sources: [uploads.source, shop.source] } }])
  })

  it('does not back up all data if the only selected folder is left out', async () => {
    const { inputsOf } = openBackUp({ selection: { kind: 'services', names: ['wiki_web'] } })
    await user.click(await checkbox('/srv/wiki'))
    expect(await screen.findByRole('alert')).toHaveTextContent('Select at least one folder.')
    expect(screen.getByRole('button', { name: /^(?:Start|Back up wiki_web)$/ })).toBeDisabled()
    expect(JSON.stringify(inputsOf('actions.preview'))).not.toContain('"sources":[]')
  })

  it.each([false, true])('adds folders to an older rule only on request (%s)', async (adds) => {
    const action = backup({ stack: 'shop', keep: {}, testEveryDays: 7 })
    const onApply = vi.fn()
    openBackUp({ editing: { rule: { id: 'r1', nextAt: null }, action, stacks: [], onApply } })
    await screen.findByText('This rule skips 1 host folder (5 GiB):')
    if (adds) await press('Add host folders')
    await press('Apply')
    await waitFor(() =>
      expect(onApply).toHaveBeenCalledWith(adds ? { ...action, hostFolders: true } : action),
    )
  })
})

describe('the offer on the Backups page', () => {
  const when = { kind: 'schedule', cron: '0 3 * * *', words: 'daily at 03:00', timeZone: 'UTC' }
  function openOffers(actions: readonly object[], rows = data) {
    const rules = actions.map((fields, index) =>
      automationState.parse({
        id: `r${index}`,
        connectionId: 'c1',
        name: `Rule ${index}`,
        on: true,
        by: 'ana',
        when,
        actions: [backup(fields)],
        nextAt: null,
        last: null,
      }),
    )
    return renderCluster(<SkippedHostFolders connectionId="c1" data={rows} onChanged={() => {}} />, {
      answers: { ...answers, 'automation.watch': () => [{ rules, runs: [], followsLabels: false }] },
    })
  }

  it.each([
    ['Add host folders', { stack: 'shop' }, { stack: 'shop', hostFolders: true }],
    ['Keep skipping', { stack: 'shop' }, { stack: 'shop', hostFolders: false }],
    [
      'Add host folders',
      { sources: [uploads.source] },
      { sources: [uploads.source, shop.source], hostFolders: true },
    ],
  ])('“%s” changes %j to %j', async (button, before, after) => {
    const { inputsOf } = openOffers([before])
    await screen.findByText('The rule “Rule 0” skips 1 host folder (5 GiB):')
    await press(button)
    expect(inputsOf('automation.change')).toEqual([{ id: 'r0', to: { actions: [backup(after)] } }])
  })

  it.each([
    ['Add host folders', true],
    ['Keep skipping', false],
  ])('“%s” sets containerFolders to %s in a rule for all data', async (button, containerFolders) => {
    const blog = dataAt('/opt/blog', { stack: null, services: [], containers: ['blog-web-1'] })
    const { inputsOf } = openOffers(
      [{ hostFolders: true }, { hostFolders: true, stack: 'shop' }],
      [...data, blog],
    )
    await press(button)
    expect(inputsOf('automation.change')).toEqual([
      { id: 'r0', to: { actions: [backup({ hostFolders: true, containerFolders })] } },
    ])
  })

  it('omits a rule if the user has decided, or if another rule backs up its folders', async () => {
    openOffers([
      { hostFolders: false },
      { stack: 'shop' },
      { stack: 'shop', hostFolders: true },
      { stack: 'wiki' },
    ])
    expect(await screen.findByRole('region')).toHaveTextContent('Rule 3')
  })
})

describe('the restore dialog', () => {
  const copies = [
    {
      destination: 'disk',
      path: 'lab/x/1.json',
      createdAt: at,
      node: 'node1',
      bytes: 1,
      storedBytes: 1,
      encrypted: false,
    },
  ]
  /** Keeps the cluster's state loaded, as the page behind the dialog does. */
  function Page({ restored }: { readonly restored: DataWithBackups }) {
    const store = useLiveCluster('c1')
    const isSynced = useSyncExternalStore(store?.subscribe ?? (() => () => {}), () => store?.get().synced)
    return (
      isSynced === true && (
        <RestoreDialog connectionId="c1" data={{ ...restored, copies }} control={control} />
      )
    )
  }
  async function openRestore(restored: DataWithBackups) {
    const services = [service({ id: 's1', name: 'shop_web', desired: 1, running: 0 })]
    const rendered = renderCluster(<Page restored={restored} />, {
      answers: {
        ...answers,
        'cluster.watch': () => [change({ reset: true, services, nodes: threeManagers })],
      },
    })
    await screen.findByText('In place')
    return rendered
  }

  it('restores a folder in place by default, and never switches its services to a new volume', async () => {
    const { inputsOf } = await openRestore(dataAt('/srv/shop/.my files'))
    expect(screen.getByRole('radio', { name: /^In place/ })).toBeChecked()
    await user.click(screen.getByRole('radio', { name: /^A new volume/ }))
    expect(screen.queryByRole('checkbox', { name: /^Then switch/ })).toBeNull()
    const into = {
      kind: 'newVolume',
      volume: expect.stringMatching(/^shop-my-files-\d+[a-z]+$/),
      move: false,
    }
    await waitFor(() => expect(inputsOf('actions.preview').at(-1)).toMatchObject({ action: { into } }))
  })

  it('restores a file only in place', async () => {
    await openRestore(dataAt('/srv/shop/web.conf', { isFile: true }))
    expect(screen.getByText(/^Host file on node1/)).toBeVisible()
    expect(screen.getByRole('radio', { name: /^In place/ })).toBeChecked()
    expect(screen.queryByRole('radio', { name: /^A new volume/ })).toBeNull()
  })
})

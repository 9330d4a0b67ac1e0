import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { overrideFix } from '#shared/fix.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { share } from '#shared/model/data/networkShare.ts'
import type { NodeVolume, Volume } from '#shared/model/data/volume.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { MigrateVolumeDialog } from './MigrateVolumeDialog.tsx'

const data: Volume = {
  name: 'data',
  anonymous: false,
  stack: null,
  kind: 'local',
  on: [],
  services: [],
  differs: [],
  drifted: [],
  failures: [],
}

const control = { setTitle: () => {}, close: () => {}, setLocked: () => {} }
const nfs = (path: string, version: '3' | '4.2') => share.parse({ kind: 'nfs', server: 'nas', path, version })
const on = (hostname: string): NodeVolume => ({
  nodeId: hostname,
  hostname,
  driver: 'local',
  options: shareOptions(nfs('/srv/data', '3')),
  labels: {},
  mountpoint: '',
  createdAt: null,
  sizeBytes: null,
  users: [],
})
const profiles = [
  { id: 'newer', name: 'The same, newer', share: nfs('/srv/data', '4.2'), password: 'none' },
  { id: 'inner', name: 'Its folder', share: nfs('/srv/data/web', '4.2'), password: 'none' },
]

it('shows a name conflict on the name field', async () => {
  const taken = 'node1 has a volume data-2 already: the copy would mix with what is in it.'
  renderCluster(<MigrateVolumeDialog connectionId="c1" volume={data} control={control} />, {
    answers: {
      'volumes.profiles': () => [],
      'volumes.image': () => ({ image: 'busybox' }),
      'actions.preview': () => {
        throw new AppError('input.invalid', taken, { field: 'name' })
      },
    },
  })
  await waitFor(() =>
    expect(screen.getByRole('textbox', { name: 'New name' })).toHaveAccessibleDescription(taken),
  )
})

it('disables copying if both volumes use the same share, and shows a copy error on the checkbox', async () => {
  const refused = 'nas:/srv/data/web lies within nas:/srv/data: the copy would go into itself.'
  const previewed: ActionInput[] = []
  const shared = { ...data, kind: 'nfs', on: [on('node1'), on('node2')] }
  renderCluster(<MigrateVolumeDialog connectionId="c1" volume={shared} control={control} />, {
    answers: {
      'volumes.profiles': () => profiles,
      'volumes.image': () => ({ image: 'busybox' }),
      'actions.preview': ({ action }: { readonly action: ActionInput }) => {
        previewed.push(action)
        throw new AppError('input.invalid', refused, { field: 'copy' })
      },
    },
  })
  const copy = screen.getByRole('checkbox', { name: 'Copy the data' })
  const choose = async (name: string): Promise<void> => {
    await userEvent.click(screen.getByRole('combobox', { name: 'Destination' }))
    await userEvent.click(await screen.findByRole('option', { name }))
  }
  await choose('The same, newer')
  expect(copy).not.toBeChecked()
  expect(copy).toBeDisabled()
  expect(
    screen.getByText('Both volumes point to the same location, so nothing will be copied.'),
  ).toBeVisible()
  expect(screen.queryByRole('textbox', { name: 'Helper image for the copy' })).toBeNull()
  await waitFor(() => expect(previewed.at(-1)).toMatchObject({ copy: false }))

  await choose('Its folder')
  expect(copy).toBeChecked()
  // Both nodes see the same files, so there is no source node to choose.
  expect(screen.queryByRole('combobox', { name: /Copy from node/ })).toBeNull()
  await waitFor(() => expect(copy).toHaveAccessibleDescription(refused))
})

it('appends a sub-folder to the share, and offers to create it', async () => {
  const previewed: ActionInput[] = []
  renderCluster(<MigrateVolumeDialog connectionId="c1" volume={data} control={control} />, {
    answers: {
      'volumes.profiles': () => profiles,
      'volumes.image': () => ({ image: 'busybox' }),
      'actions.preview': ({ action }: { readonly action: ActionInput }) => {
        previewed.push(action)
        throw new AppError('input.invalid', 'Refused.')
      },
    },
  })
  await userEvent.click(screen.getByRole('combobox', { name: 'Destination' }))
  await userEvent.click(await screen.findByRole('option', { name: 'The same, newer' }))
  const folder = screen.getByRole('textbox', { name: 'Folder in the share' })
  expect(folder).toHaveValue('data')
  await userEvent.clear(folder)
  await userEvent.type(folder, '/a/b/')
  await waitFor(() =>
    expect(previewed.at(-1)).toMatchObject({ options: { device: ':/srv/data/a/b' }, createFolder: true }),
  )
  await userEvent.type(folder, '..')
  expect(folder).toBeInvalid()
})

it('offers to allow an overlap only after it is refused', async () => {
  renderCluster(<MigrateVolumeDialog connectionId="c1" volume={data} control={control} />, {
    answers: {
      'volumes.profiles': () => profiles,
      'volumes.image': () => ({ image: 'busybox' }),
      'actions.preview': ({ action }: { readonly action: ActionInput }) => {
        if ('allowOverlap' in action) throw new AppError('input.invalid', 'Another error.')
        throw new AppError('input.invalid', 'Mixed.', {
          fixes: [overrideFix('allowOverlap', 'Allow an overlap')],
        })
      },
    },
  })
  const name = /^Allow an overlap/
  expect(screen.queryByRole('checkbox', { name })).toBeNull()
  await userEvent.click(await screen.findByRole('checkbox', { name }))
  await screen.findByText(/Another error/)
  expect(screen.getByRole('checkbox', { name })).toBeChecked()
})

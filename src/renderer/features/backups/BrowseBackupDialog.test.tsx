import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { BrowseBackupDialog } from './BrowseBackupDialog.tsx'

const at = '2026-01-01T10:00:00.000Z'
const backup = {
  createdAt: at,
  node: 'node1',
  bytes: 1,
  storedBytes: 1,
  encrypted: true,
  destination: 's3',
  path: 'new',
}
const entry = (name: string, kind: string, bytes = 0) => ({ name, kind, bytes, modifiedAt: at })
const folders: Record<string, object> = {
  '/': {
    files: [entry('a.txt', 'file', 5), entry('link', 'link'), entry('two\nlines', 'folder')],
    truncated: true,
  },
  '/two\nlines': { files: [], truncated: false },
}
const findRow = (name: RegExp) => screen.findByRole('row', { name })

function open(files: (input: { path: string }) => unknown = ({ path }) => folders[path]) {
  const backups = [{ ...backup, path: 'damaged', fileProblem: 'missing' as const }, backup]
  const downloads: string[] = []
  const view = renderCluster(<BrowseBackupDialog connectionId="c1" backups={backups} onClose={() => {}} />, {
    answers: {
      'backups.files': files,
      async *'backups.download'({ path }: { path: string }) {
        downloads.push(path)
        yield { kind: 'begin', name: 'a.txt', bytes: 5 }
        yield { kind: 'piece', base64: btoa('abc') }
      },
    },
  })
  return { ...view, downloads }
}

it('opens the newest usable backup, and moves between folders with the keyboard', async () => {
  const { inputsOf } = open()
  ;(await findRow(/two\\nlines/)).focus()
  expect(screen.getByText(/^Only the first 10,000 items/)).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
  await userEvent.keyboard('{Enter}')
  await screen.findByText('Empty folder')
  await userEvent.keyboard('{Backspace}')
  await waitFor(async () => expect(await findRow(/two\\nlines/)).toHaveFocus())
  expect(inputsOf('backups.files')).toMatchObject([{ copy: 'new', path: '/' }, { path: '/two\nlines' }])
})

it('does not download a link, and reports a download that ends early', async () => {
  const { downloads } = open()
  await userEvent.click(await findRow(/^link/))
  await userEvent.click(screen.getByRole('button', { name: 'Download a.txt' }))
  await screen.findByText(/stopped after 3 of 5 bytes/)
  expect(downloads).toEqual(['/a.txt'])
})

it('shows why a folder could not be read', async () => {
  open(() => Promise.reject(new AppError('engine.conflict', 'No node is reachable.')))
  expect(await screen.findByRole('alert')).toHaveTextContent('No node is reachable.')
})

import { EditorView } from '@codemirror/view'
import { act, fireEvent, screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { renderCluster, type RenderClusterOptions } from '#testing/renderer/renderCluster.tsx'
import { MountFiles } from './MountFiles.tsx'

const entry = (name: string, kind = 'file') => ({
  name,
  kind,
  bytes: 3,
  modifiedAt: '2026-01-01T10:00:00.000Z',
  mode: 0o644,
  owner: 'root:root',
  target: null,
  opens: kind === 'folder',
})
const listing = {
  path: '/',
  files: [entry('app.conf'), entry('2026', 'folder'), entry('1.log')],
  missing: null,
  readOnlyReason: null,
  isSingleFile: false,
}
const pane = (...nodeIds: string[]) => (
  <MountFiles
    name="data"
    pageUrl="/data"
    nodeIds={nodeIds}
    locate={(node) => ({ kind: 'volume', volume: 'data', node })}
  />
)

function renderPane({ answers, snapshot = {} }: RenderClusterOptions = {}) {
  // The text doubles as the version.
  const disk = { text: 'old', beforeSave: async () => {} }
  const view = renderCluster(pane('n1', 'n2'), {
    snapshot,
    answers: {
      'files.list': () => listing,
      'files.warning': () => null,
      'files.read': () => ({ kind: 'text', text: disk.text, version: disk.text }),
      'files.save': async ({ text, version }: { text: string; version: string }) => {
        await disk.beforeSave()
        if (version !== disk.text) throw new AppError('file.changed', 'The file has changed.')
        disk.text = text
        return { version: text }
      },
      ...answers,
    },
  })
  return { ...view, disk }
}

const click = async (text: string) => fireEvent.click(await screen.findByText(text))
const findEditor = () => screen.findByLabelText(/^Content of/)
const pressSave = async () => fireEvent.keyDown(await findEditor(), { key: 's', ctrlKey: true })
const pressOnRow = async (name: string, key: string) =>
  fireEvent.keyDown(await screen.findByText(name), { key })
const closeFile = () => fireEvent.click(screen.getByLabelText('Back to the folder'))
async function replaceText(insert: string): Promise<void> {
  const editor = EditorView.findFromDOM(await findEditor())
  act(() => editor?.dispatch({ changes: { from: 0, to: editor.state.doc.length, insert } }))
}
async function editFile(text: string): Promise<void> {
  await click('app.conf')
  await replaceText(text)
}

test('lists folders first, and filters by name', async () => {
  renderPane()
  const names = () => [...document.querySelectorAll('td[data-column="name"]')].map((cell) => cell.textContent)
  await waitFor(() => expect(names()).toEqual(['2026', '1.log', 'app.conf']))
  fireEvent.change(screen.getByLabelText('Filter by name'), { target: { value: 'CONF' } })
  expect(names()).toEqual(['app.conf'])
})

test.each([
  ['ssh.hostKeyUnknown', expect.stringMatching(/nodes\/n1\?tab=details$/)],
  ['engine.notFound', undefined],
] as const)('links to the node’s connection only if that is the problem: %s', async (code, url) => {
  renderPane({ answers: { 'files.list': () => Promise.reject(new AppError(code, 'It failed.')) } })
  await screen.findByText('It failed.')
  expect(screen.queryByText('Connect node1…')?.closest('a')?.href).toEqual(url)
})

test('keeps the text after a failed save, and after the user leaves the page', async () => {
  const { disk, rerender } = renderPane()
  disk.beforeSave = () => Promise.reject(new AppError('link.lost', 'The connection was lost.'))
  await editFile('new')
  await pressSave()
  await screen.findByText('app.conf could not be saved.')
  closeFile()
  rerender(null)
  rerender(pane('n1'))
  disk.beforeSave = async () => {}
  await click('/app.conf')
  await pressSave()
  await screen.findByText('Saved')
  expect(disk.text).toBe('new')
  expect(screen.queryByText(/unsaved changes/i)).toBeNull()
})

test('keeps text that is typed during a save', async () => {
  const { disk } = renderPane()
  const response = Promise.withResolvers<void>()
  disk.beforeSave = () => response.promise
  await editFile('first')
  await pressSave()
  await waitFor(() => expect(screen.getByText('Save').closest('button')).toBeDisabled())
  await replaceText('old')
  response.resolve()
  await screen.findByText('Unsaved changes')
  await waitFor(() => expect(screen.getByText('Save').closest('button')).toBeEnabled())
  await pressSave()
  await screen.findByText('Saved')
  expect(disk.text).toBe('old')
})

test('saves the last keystrokes in a large file', async () => {
  const { disk } = renderPane()
  const text = 'x'.repeat(60_000)
  await editFile(text)
  await pressSave()
  await waitFor(() => expect(disk.text.length).toBe(text.length))
})

test.each([
  ['Overwrite', 'mine too'],
  ['Discard changes', 'theirs'],
])('if the file changed meanwhile, waits for the user to choose %s', async (choice, result) => {
  const { disk } = renderPane()
  await editFile('mine')
  disk.text = 'theirs'
  await pressSave()
  await screen.findByText('app.conf changed after you started editing.')
  expect(await findEditor()).toHaveTextContent('mine')
  await replaceText('mine too')
  await pressSave()
  await waitFor(() => expect(screen.getByText(choice).closest('button')).toBeEnabled())
  expect(disk.text).toBe('theirs')
  await click(choice)
  await waitFor(() => expect(screen.queryByText('Unsaved changes')).toBeNull())
  expect([disk.text, (await findEditor()).textContent]).toEqual([result, result])
})

test('stays on its node, and keeps unsaved text apart from the same file on another node', async () => {
  const { rerender } = renderPane()
  rerender(pane('n2', 'n1'))
  await screen.findByLabelText('Files of data on node1')
  await editFile('new')
  fireEvent.click(screen.getByDisplayValue('node1'))
  await click('node2')
  expect(await findEditor()).toHaveTextContent('old')
  closeFile()
  await click('/app.conf on node1')
  expect(await findEditor()).toHaveTextContent('new')
})

test('shows rename errors at the field, and moves unsaved text to the new name', async () => {
  const rename = ({ name }: { name: string }) => {
    if (name === '1.log') throw new AppError('object.name', '1.log already exists.', { field: 'name' })
  }
  renderPane({ answers: { 'files.rename': rename } })
  await editFile('new')
  closeFile()
  await pressOnRow('app.conf', 'F2')
  const field = await screen.findByLabelText('Name')
  const enter = async (value: string) => {
    fireEvent.change(field, { target: { value } })
    await userEvent.type(field, '{Enter}')
  }
  await enter('a/b')
  expect(field).toHaveAccessibleDescription('The name must not contain a slash.')
  await enter('1.log')
  await waitFor(() => expect(field).toHaveAccessibleDescription('1.log already exists.'))
  await enter('b.conf')
  await screen.findByText('/b.conf')
})

test('deletes a folder only after its name is typed and the database warning is shown', async () => {
  const warning = Promise.withResolvers<string>()
  const { inputsOf } = renderPane({ answers: { 'files.warning': () => warning.promise } })
  await pressOnRow('2026', 'Delete')
  fireEvent.change(await screen.findByLabelText('Type 2026 to confirm'), { target: { value: '2026' } })
  await click('Delete folder')
  warning.resolve('db is running.')
  await screen.findByText('db is running.')
  expect(inputsOf('files.remove')).toEqual([])
  await click('Delete folder anyway')
  expect(inputsOf('files.remove')).toMatchObject([{ path: '/2026' }])
})

test('warns about a running database before an upload and in the editor', async () => {
  const { inputsOf } = renderPane({ answers: { 'files.warning': () => 'db is running.' } })
  const items = [{ webkitGetAsEntry: () => null, getAsFile: () => new File(['x'], 'x') }]
  fireEvent.drop(await screen.findByText('app.conf'), { dataTransfer: { items } })
  await screen.findByText('db is running.')
  expect(inputsOf('files.upload')).toEqual([])
  await click('Upload anyway')
  await waitFor(() => expect(inputsOf('files.upload')).toHaveLength(1))
  await editFile('new')
  expect(screen.getByLabelText('File /app.conf')).toHaveTextContent('db is running.')
})

test('offers a binary file as a download', async () => {
  renderPane({ answers: { 'files.read': () => ({ kind: 'binary' }) } })
  await click('1.log')
  expect((await screen.findByText('Binary file')).parentElement).toHaveTextContent('Download')
})

test('only shows the files of a read-only location', async () => {
  renderPane({ answers: { 'files.list': () => ({ ...listing, readOnlyReason: 'The image has no shell' }) } })
  await pressOnRow('app.conf', 'Delete')
  await click('app.conf')
  expect(await findEditor()).toHaveAttribute('aria-readonly', 'true')
  expect(screen.queryByText('Delete app.conf?')).toBeNull()
})

test.each([
  [{ role: 'viewer' }, 'No access to files'],
  [{ readOnly: true }, 'This connection is read-only'],
] as const)('requests no files with %o', async (access, title) => {
  const { inputsOf } = renderPane({ snapshot: { connection: connection(access) } })
  await screen.findByText(title)
  expect(inputsOf('files.list')).toEqual([])
})

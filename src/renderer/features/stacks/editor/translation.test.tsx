// Tests how the stack editor translates a Compose project, and translates it again after a change.
import { act, fireEvent, screen, waitFor, within } from '@testing-library/react'
import { useEffect, useEffectEvent } from 'react'
import { Route, Routes, useNavigate } from 'react-router'
import { beforeEach, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { AdaptChoices, Adaptation, StackSource } from '#shared/model/swarm/stack.ts'
import { connection } from '#testing/renderer/apiFixtures.ts'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { check, plan, problem, revision, source } from '#testing/stacks/stackFixtures.ts'
import { findSourceFile, withFiles, withText } from '../../codeEditor/sourceEdits.ts'
import { address } from '#api/pageUrls.ts'
import { DeployPage } from '../../deploy/DeployPage.tsx'
import { stackDraftKey } from '../../stackDrafts/stackDraft.ts'
import { StackEditorPage } from './StackEditorPage.tsx'

const PATH = 'docker-compose.yml'
const project = source('services: { web: { build: . } }')
const runningProject = {
  name: 'shop',
  nodeId: 'n1',
  hostname: 'node1',
  constraint: '',
  folder: '/opt/shop',
  services: [],
}
let drafts = fakeDrafts()
beforeEach(() => {
  drafts = fakeDrafts()
})

const adaptation = (id: string, overrides: Partial<Adaptation>): Adaptation => ({
  id,
  service: null,
  key: '',
  effect: 'changed',
  title: id,
  reason: '',
  hint: '',
  on: true,
  switchable: false,
  ways: [],
  way: null,
  text: null,
  place: null,
  ...overrides,
})
const ways = (...ids: string[]) => ids.map((id) => ({ id, label: id }))
const translated = (way: string, origin = 'folder') =>
  `x-swarmdeck: { origin: ${origin}, files: [${PATH}] }\nway: ${way}\n`

function adapt(input: { source: StackSource; choices: AdaptChoices; edited?: unknown }) {
  const way = input.choices['data']?.way ?? 'local'
  return {
    source: withText(input.source, PATH, translated(way) + (input.edited === undefined ? '' : '# merged')),
    adaptations: [
      adaptation('restart', {}),
      adaptation('registry', { text: '' }),
      adaptation('data', {
        effect: 'asked',
        ways: ways('local', 'nfs'),
        way,
        text: way === 'nfs' ? '' : null,
      }),
      adaptation('gpu', { effect: 'refused', ways: ways('refuse', 'omit', 'accept'), way: 'refuse' }),
    ],
    problems: [],
    name: null,
  }
}

function EditorRoutes({ to }: { readonly to: string }) {
  const navigate = useNavigate()
  const open = useEffectEvent(() => void navigate(to))
  useEffect(() => open(), [])
  return (
    <Routes>
      <Route path="/c/:connectionId/deploy" element={<DeployPage />} />
      <Route path="/c/:connectionId/stacks/+new" element={<StackEditorPage />} />
      <Route path="/c/:connectionId/stacks/:stack/edit" element={<StackEditorPage />} />
      <Route path="*" element={null} />
    </Routes>
  )
}

const render = (to: string, answers: FakeHandlers = {}, snapshot = {}) =>
  renderCluster(<EditorRoutes to={`/c/c1/${to}`} />, {
    snapshot,
    answers: {
      ...drafts.answers,
      'stacks.check': () => check(),
      'stacks.adapt': adapt,
      'stacks.plan': () => plan(),
      'stacks.readFolder': () => project,
      ...answers,
    },
  })

async function openFolder(answers: FakeHandlers = {}, snapshot = {}) {
  const view = render('deploy', answers, snapshot)
  const field = await screen.findByLabelText('Search or paste')
  fireEvent.change(field, { target: { value: '/srv/shop' } })
  fireEvent.keyDown(field, { key: 'Enter' })
  await screen.findByLabelText('Stack name')
  return view
}

const press = (text: string) => fireEvent.click(screen.getByText(text))
/** Looks at the stack file, and returns to the services. */
async function inFile(work: () => unknown) {
  fireEvent.click(await screen.findByText('Show files'))
  await work()
  press('Show services')
}
const hasText = (text: string) => waitFor(() => expect(screen.getByLabelText(PATH)).toHaveTextContent(text))
const expectText = (text: string) => inFile(() => hasText(text))
async function chooseShare() {
  fireEvent.click(await screen.findByRole('combobox', { name: 'Method: data' }))
  fireEvent.click(await screen.findByRole('option', { name: 'nfs' }))
}
async function typeText(text: string) {
  const { EditorView } = await import('@codemirror/view')
  await inFile(() => {
    const editor = EditorView.findFromDOM(screen.getByLabelText(PATH))
    act(() => editor?.dispatch({ changes: { from: editor.state.doc.length, insert: text } }))
  })
}

it.each([
  [PATH, 'services: { web: { image: a } }', true, true],
  [PATH, 'services:\n  web:\n    deploy:\n      replicas: 2\n    # build: .', true, false],
  [PATH, 'services:\n  web:\n    deploy:\n      replicas: 2\n    build: .', true, true],
  [PATH, 'services: { web: { deploy: {}, mem_limit: 1g } }', false, true],
  [PATH, translated('local'), true, false],
  ['docker-stack.yml', 'services: { web: { image: a } }', true, false],
])('decides whether to translate %s with %j', async (path, text, fitsSwarm, isTranslated) => {
  const view = await openFolder({
    'stacks.readFolder': () => ({ files: [{ path, text }], compose: [path] }),
    'stacks.check': () => check({ fitsSwarm }),
  })
  expect(view.inputsOf('stacks.adapt')).toHaveLength(isTranslated ? 1 : 0)
})

it('shows only decisions and problems, and is named after the project', async () => {
  const warning = problem({ severity: 'warning', message: 'The address is in use.' })
  await openFolder({
    'stacks.adapt': (input) => ({ ...adapt(input), name: 'notes', problems: [warning] }),
    'stacks.check': () => check({ problems: [problem({ path: 'x-swarmdeck', message: 'gpu cannot run.' })] }),
  })
  expect(screen.getByLabelText('Stack name')).toHaveValue('notes')
  await expectText('way: local')
  const decisions = within(screen.getByRole('list', { name: 'Decisions' })).getAllByRole('listitem')
  expect(decisions.map((each) => each.dataset['id'])).toEqual(['gpu', 'data'])
  expect(screen.getByText('restart')).not.toBeVisible()
  expect(screen.getByLabelText('Value: registry')).not.toBeVisible()
  expect(screen.getByLabelText('Problems')).toHaveTextContent('The address is in use.')
  // Both have lines in the user's file, which the editor does not show.
  await screen.findByText('gpu cannot run.')
  expect(screen.getByLabelText('Problems')).not.toHaveTextContent(PATH)
  expect(await accessibilityFindings()).toEqual([])
  press('View changes')
  expect(screen.getByLabelText(`${PATH} as written`)).toHaveTextContent('build: .')
})

it('opens with the services, and does not let a build file be edited', async () => {
  const text = `x-swarmdeck: { origin: folder, builds: { web: { context: ./api } } }`
  const files = withFiles(source(text), [{ path: 'api/Dockerfile', text: 'FROM a', encoding: 'utf8' }])
  const web = { name: 'web', image: 'swarmdeck.invalid/unbuilt', place: null, after: ['migrate'] }
  await openFolder({
    'stacks.adapt': (input) => ({ ...adapt(input), source: { ...files, origin: fromFolder.origin } }),
    'stacks.check': () => check({ services: [web] }),
  })
  expect(await screen.findByRole('row', { name: 'web built from ./api, waits for migrate' })).toBeVisible()
  press('Show files')
  expect(screen.getByText(/next deploy from the folder undoes/)).toBeVisible()
  expect(screen.getByLabelText(PATH)).not.toHaveAttribute('aria-readonly')
  press('api/Dockerfile')
  expect(screen.getByLabelText('api/Dockerfile')).toHaveAttribute('aria-readonly', 'true')
})

it('plans only after the files match the choices', async () => {
  const view = await openFolder()
  await chooseShare()
  fireEvent.change(await screen.findByLabelText('Value: data'), { target: { value: 'nas:/db' } })
  expect(screen.getByText('Test the share on the nodes')).toHaveAttribute(
    'href',
    '/c/c1/storage/%2Bnew?share=nas%3A%2Fdb',
  )
  press('Review and deploy')
  await screen.findByLabelText('Plan summary')
  expect(view.inputsOf('stacks.adapt').at(-1)).toMatchObject({
    source: project,
    choices: { data: { way: 'nfs', text: 'nas:/db' } },
  })
  expect(view.inputsOf('stacks.plan')).toMatchObject([{ source: source(translated('nfs')) }])
})

it('keeps edits when a choice changes, also those made while the translation is running', async () => {
  const slow = Promise.withResolvers<void>()
  let calls = 0
  const view = await openFolder({
    'stacks.adapt': async (input) => {
      if ((calls += 1) === 2) await slow.promise
      return adapt(input)
    },
  })
  await chooseShare()
  await waitFor(() => expect(calls).toBe(2))
  await typeText('# mine')
  slow.resolve()
  await expectText('# merged')
  expect(JSON.stringify(view.inputsOf('stacks.adapt').at(-1))).toContain('# mine')
})

it('translates again after a variable changes', async () => {
  const variables = [{ name: 'TAG', value: null, from: 'missing' as const, places: [] }]
  const view = await openFolder({ 'stacks.check': () => check({ variables }) })
  fireEvent.change(await screen.findByLabelText('TAG'), { target: { value: '2' } })
  await waitFor(() =>
    expect(view.inputsOf('stacks.adapt').at(-1)).toMatchObject({ source: { ...project, env: { TAG: '2' } } }),
  )
})

it('does not plan outdated files if the translation fails', async () => {
  let isBroken = false
  const view = await openFolder({
    'stacks.adapt': (input) =>
      isBroken ? Promise.reject(new AppError('internal', 'Broken.')) : adapt(input),
  })
  isBroken = true
  await chooseShare()
  press('Review and deploy')
  await screen.findByText('The files could not be translated.')
  expect(view.inputsOf('stacks.plan')).toEqual([])
  isBroken = false
  press('Retry')
  await screen.findByLabelText('Plan summary')
})

it('switches between the translation and the files as written, and can bring back lost edits', async () => {
  drafts.set(stackDraftKey('c1', null), { name: 'shop', source: project })
  render('stacks/+new?step=edit', { 'stacks.check': () => check({ fitsSwarm: false }) })
  fireEvent.click(await screen.findByText('Translate for Swarm'))
  await expectText('way: local')
  await typeText('# mine')
  press('Use files as written')
  await hasText('build: .')
  fireEvent.click(await screen.findByText('Undo'))
  await expectText('# mine')
})

it.each([
  ['a project', undefined, true],
  ['a conversion', runningProject, false],
])('decides whether %s can change its choices after a deploy', async (_, converted, canChange) => {
  drafts.set(stackDraftKey('c1', null), { name: 'shop', source: project, project: converted })
  render('stacks/+new?step=edit', { 'actions.run': () => operation() })
  fireEvent.click(await screen.findByText('Translate'))
  await expectText('way: local')
  press('Review and deploy')
  await screen.findByLabelText('Plan summary')
  fireEvent.click(screen.getByRole('button', { name: /^(Deploy|Convert) shop/ }))
  await waitFor(() => expect(drafts.get(stackDraftKey('c1', 'shop'))).not.toBeNull())
  expect(JSON.stringify(drafts.get(stackDraftKey('c1', 'shop'))).includes('"translation"')).toBe(canChange)
})

it('translates under a name that a limited token may use', async () => {
  await openFolder({}, { connection: connection({ stacks: ['blog'] }) })
  expect(screen.getByLabelText('Stack name')).toHaveValue('blog')
})

const deployed = (files: StackSource): FakeHandlers => ({
  'stacks.revisions': () => [revision()],
  'stacks.revision': () => ({ revision: revision(), source: files, plan: null }),
})
const fromFolder = {
  ...source(translated('old')),
  origin: { folder: '/srv/shop', home: '/root' },
  profiles: ['debug'],
  variablesOf: 'r3',
}

const deployPlan = () => address.deployPlan('c1', 'shop').replace('/c/c1/', '')
const readFromDisk = { 'stacks.readFolder': () => ({ ...project, origin: fromFolder.origin }) }

it('reads the folder with the stack’s files, profiles and variables', async () => {
  const view = render(deployPlan(), deployed(fromFolder))
  await screen.findByLabelText('Plan summary')
  expect(view.inputsOf('stacks.plan')).toMatchObject([
    { source: { ...source(translated('local')), profiles: ['debug'], variablesOf: 'r3' } },
  ])
  expect(view.inputsOf('stacks.readFolder')).toEqual([{ path: '/srv/shop', compose: [PATH] }])
})

it('says where the stack was deployed from if the folder is gone, and offers the saved files', async () => {
  const view = render(deployPlan(), {
    ...deployed(fromFolder),
    'stacks.revisions': () => [revision({ author: 'mia@laptop' })],
    'stacks.readFolder': () => Promise.reject(new AppError('input.invalid', 'It does not exist.')),
  })
  expect(await screen.findByRole('alert')).toHaveTextContent('mia@laptop deployed shop from /srv/shop.')
  expect(view.inputsOf('stacks.plan')).toEqual([])
  fireEvent.click(await screen.findByText('Use the saved files'))
  await screen.findByLabelText('Plan summary')
})

it('reads the folder for the plan of files that were opened, but not edited', async () => {
  const view = render('stacks/shop/edit', deployed(fromFolder))
  fireEvent.click(await screen.findByText('Review and deploy'))
  await screen.findByLabelText('Plan summary')
  expect(view.inputsOf('stacks.readFolder')).toHaveLength(1)
})

it('plans the saved files of a stack that has no folder or branch', async () => {
  const view = render(deployPlan(), deployed(project))
  await screen.findByLabelText('Plan summary')
  expect(view.inputsOf('stacks.plan')).toMatchObject([{ source: project }])
})

it('reads the folder again after a failed first build, and keeps the choices', async () => {
  const failed = operation({ id: 'build', state: 'failed' })
  const view = await openFolder(
    { ...readFromDisk, 'actions.run': () => failed, 'stacks.revisions': () => [] },
    {},
  )
  await chooseShare()
  press('Review and deploy')
  await screen.findByLabelText('Plan summary')
  fireEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
  await waitFor(() => expect(drafts.get(stackDraftKey('c1', 'shop'))).not.toBeNull())
  view.unmount()
  const retry = render(deployPlan(), { ...readFromDisk, 'stacks.revisions': () => [] })
  await screen.findByLabelText('Plan summary')
  expect(retry.inputsOf('stacks.readFolder')).toHaveLength(1)
  expect(retry.inputsOf('stacks.plan')).toMatchObject([{ source: source(translated('nfs')) }])
  expect(screen.queryByText('Draft discarded')).toBeNull()
})

it('reads the folder again if the user repeats a failed plan', async () => {
  const view = await openFolder({
    ...readFromDisk,
    'stacks.revisions': () => [],
    'stacks.plan': () => Promise.reject(new AppError('input.invalid', 'The Dockerfile was not found.')),
  })
  press('Review and deploy')
  fireEvent.click(await screen.findByText('Plan again'))
  await waitFor(() => expect(view.inputsOf('stacks.plan')).toHaveLength(2))
  expect(view.inputsOf('stacks.readFolder')).toHaveLength(2)
})

it('plans the newest commit, and keeps its edits if a choice changes', async () => {
  const git = { url: 'https://git.test/shop.git', ref: 'main', path: '', commit: 'a'.repeat(40) }
  const edited = { ...source(`${translated('local', 'git')}# mine`), git }
  const newest = { ...git, commit: 'b'.repeat(40) }
  const view = render(deployPlan(), {
    ...deployed(edited),
    'stacks.newestFiles': () => ({ source: { ...edited, git: newest }, conflicts: [] }),
    'stacks.readGit': ({ ref }) => ({ ...project, git: { ...newest, ref } }),
  })
  await screen.findByLabelText('Plan summary')
  expect(view.inputsOf('stacks.plan')).toMatchObject([{ source: { git: newest } }])
  press('Change choices')
  await chooseShare()
  await expectText('# merged')
  expect(view.inputsOf('stacks.readGit')).toMatchObject([{ ref: newest.commit }])
  const input = view.inputsOf('stacks.adapt').at(-1)
  expect(input).toMatchObject({ source: { ...project, git: newest } })
  expect(JSON.stringify(view.inputsOf('stacks.adapt'))).toContain(
    JSON.stringify(findSourceFile(edited, PATH)?.text),
  )
})

// Tests how the stack editor loads files, reports problems and saves drafts.
import { fireEvent, screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { beforeEach, describe, expect, it } from 'vitest'
import { Route, Routes, useNavigate } from 'react-router'
import { useEffect, useEffectEvent } from 'react'
import { AppError } from '#shared/errors.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { operation } from '#testing/renderer/clusterFixtures.ts'
import { check, plan, problem, revision, source } from '#testing/stacks/stackFixtures.ts'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { DeployPage } from '../../deploy/DeployPage.tsx'
import { stackDraftKey } from '../../stackDrafts/stackDraft.ts'
import { StackEditorPage } from './StackEditorPage.tsx'

let drafts = fakeDrafts()
beforeEach(() => {
  drafts = fakeDrafts()
})
const [newKey, key] = [stackDraftKey('c1', null), stackDraftKey('c1', 'shop')]
const expectDraft = (id: typeof key, draft: object) =>
  waitFor(() => expect(drafts.get(id)).toMatchObject(draft))

function EditorRoutes({ to }: { readonly to: string }) {
  const navigate = useNavigate()
  const open = useEffectEvent(() => void navigate(to))
  useEffect(() => open(), [])
  return (
    <>
      <button onClick={() => void navigate(-1)}>Browser back</button>
      <button onClick={() => void navigate(1)}>Browser forward</button>
      <Routes>
        <Route path="/c/:connectionId/deploy" element={<DeployPage />} />
        <Route path="/c/:connectionId/stacks/+new" element={<StackEditorPage />} />
        <Route path="/c/:connectionId/stacks/:stack/edit" element={<StackEditorPage />} />
        <Route path="*" element={<p>elsewhere</p>} />
      </Routes>
    </>
  )
}

const leaveUnchanged = ({ source: files }: { source: unknown }) => ({
  source: files,
  adaptations: [],
  problems: [],
  name: null,
})

const renderEditor = (to: string, answers: FakeHandlers = {}) =>
  renderCluster(<EditorRoutes to={to} />, {
    answers: {
      ...drafts.answers,
      'stacks.check': () => check(),
      'stacks.adapt': leaveUnchanged,
      'stacks.listUploadNeeds': () => ({ needed: [] }),
      ...answers,
    },
  })

const deployed: FakeHandlers = {
  'stacks.revisions': () => [revision()],
  'stacks.revision': () => ({
    revision: revision(),
    source: source('services:\n  web:\n    image: nginx:3\n'),
    plan: null,
  }),
}
const findEditor = () => screen.findByRole('textbox', { name: 'docker-compose.yml' })

describe('a new stack', () => {
  it('starts from an empty file and requires a name before planning', async () => {
    const view = renderEditor('/c/c1/deploy', { 'stacks.plan': () => plan() })
    expect(await screen.findByRole('heading', { name: 'Deploy' })).toBeVisible()
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.click(screen.getByRole('button', { name: /^Compose file/ }))
    expect(await findEditor()).toHaveTextContent('image: nginx')
    expect(await accessibilityFindings()).toEqual([])
    await userEvent.click(screen.getByRole('button', { name: 'Review and deploy' }))
    expect(screen.getByRole('textbox', { name: 'Stack name' })).toBeInvalid()
    expect(view.inputsOf('stacks.plan')).toEqual([])
    await userEvent.type(screen.getByRole('textbox', { name: 'Stack name' }), 'shop{Enter}')
    await waitFor(() => expect(view.inputsOf('stacks.plan')).toHaveLength(1))
    expect(await screen.findByRole('button', { name: 'Deploy shop' })).toBeVisible()
    await userEvent.click(screen.getByRole('button', { name: 'Edit files' }))
    expect(await findEditor()).toBeVisible()
  })

  it('offers to continue a draft, and to merge its unused Compose file', async () => {
    const base = source('x-defaults: {}')
    const files = [...base.files, { path: 'site.yml', text: 'services: {}', encoding: 'utf8' as const }]
    drafts.set(newKey, { name: 'blog', source: { ...base, files } })
    renderEditor('/c/c1/deploy')
    fireEvent.click(await screen.findByText('Continue draft of blog'))
    expect(await screen.findByText('site.yml defines services but will not be deployed.')).toBeVisible()
    fireEvent.click(screen.getByText('Merge as compose file'))
    await expectDraft(newKey, { source: { compose: ['docker-compose.yml', 'site.yml'] } })
  })

  it('accepts uploaded files and reports a missing YAML file', async () => {
    renderEditor('/c/c1/deploy')
    await screen.findByRole('heading', { name: 'Deploy' })
    const field = screen.getByLabelText('Files')
    await userEvent.upload(field, [new File(['hello'], 'README.md')])
    expect(await screen.findByText('None of the selected files is a YAML file.')).toBeVisible()
    await userEvent.upload(field, [new File(['services: {}'], 'compose.yaml'), new File(['A=1'], '.env')])
    const files = await screen.findByRole('region', { name: 'Files' })
    expect(within(files).getByRole('button', { name: /^compose.yaml/ })).toBeVisible()
    expect(within(files).getByRole('button', { name: '.env' })).toBeVisible()
  })

  it.each(['C:\\shop', '"C:\\My Stacks\\shop\\compose.yaml"', '/srv/shop/'])(
    'is named after the folder %s',
    async (path) => {
      renderEditor('/c/c1/deploy', { 'stacks.readFolder': () => source('services: {}') })
      const field = await screen.findByLabelText('Search or paste')
      fireEvent.change(field, { target: { value: path } })
      fireEvent.keyDown(field, { key: 'Enter' })
      expect(await screen.findByLabelText('Stack name')).toHaveValue('shop')
    },
  )

  it('is named after a chosen folder, and omits its .git folder', async () => {
    renderEditor('/c/c1/deploy')
    const files = ['shop/compose.yaml', 'shop/.git/HEAD'].map((webkitRelativePath) =>
      Object.assign(new File(['services: {}'], 'file'), { webkitRelativePath }),
    )
    fireEvent.change(await screen.findByLabelText('Folder'), { target: { files } })
    expect(await screen.findByLabelText('Stack name')).toHaveValue('shop')
    expect(screen.getByRole('region', { name: 'Files' })).not.toHaveTextContent('HEAD')
  })

  it.each([
    ['stacks/shop', 'shop'],
    ['shop/deploy/compose.yml', 'shop'],
    ['deploy', 'infra'],
  ])('from the repository path %s is named %s', async (path, name) => {
    renderEditor(`/c/c1/deploy?url=/srv/infra.git&path=${path}`, {
      'stacks.readGit': () => source('services: {}'),
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Read repository' }))
    expect(await screen.findByLabelText('Stack name')).toHaveValue(name)
  })

  it('loads its files from Git and is named after the repository', async () => {
    const view = renderEditor('/c/c1/deploy', {
      'stacks.readGit': () => source('services: {a: {image: b}}'),
    })
    await userEvent.click(await screen.findByText('Git repository'))
    const form = within(await screen.findByRole('form', { name: 'Git repository' }))
    await userEvent.type(form.getByRole('textbox', { name: 'Repository' }), 'https://x.example/shop.git')
    await userEvent.click(form.getByRole('button', { name: 'Read repository' }))
    expect(await findEditor()).toHaveTextContent('services')
    expect(screen.getByRole('textbox', { name: 'Stack name' })).toHaveValue('shop')
    expect(view.inputsOf('stacks.readGit')).toEqual([
      { url: 'https://x.example/shop.git', ref: '', path: '' },
    ])
  })
})

describe('an existing stack', () => {
  it('opens with the last deployed files', async () => {
    renderEditor('/c/c1/stacks/shop/edit', deployed)
    expect(await findEditor()).toHaveTextContent('image: nginx:3')
    expect(screen.getByText('revision 3')).toBeVisible()
  })

  it('opens with files generated from the running stack if it was deployed outside Swarmdeck', async () => {
    renderEditor('/c/c1/stacks/shop/edit', {
      'stacks.revisions': () => [],
      'stacks.export': () => ({
        source: source('services:\n  live: {}\n'),
        notes: ['Secrets hold no value.'],
      }),
    })
    expect(await findEditor()).toHaveTextContent('live')
    await userEvent.click(screen.getByText(/with 1 note/))
    expect(screen.getByText(/Secrets hold no value/)).toBeVisible()
  })

  it('plans the latest files only after each conflict is resolved', async () => {
    const conflict = { id: 'a', file: 'compose.yml', key: 'services.a.image', ours: 'mine', theirs: null }
    const merged = source('services: {}')
    const view = renderEditor('/c/c1/stacks/shop/edit?step=plan&files=newest', {
      ...deployed,
      'stacks.plan': () => plan(),
      'stacks.newestFiles': ({ choices }) => ({
        source: choices === undefined ? source('services: {a: {image: mine}}') : merged,
        conflicts: [conflict],
      }),
    })
    expect(await screen.findByRole('button', { name: 'Review and deploy' })).toBeDisabled()
    await userEvent.click(
      screen.getByRole('radio', { name: 'Use the repository’s version', description: 'Removed' }),
    )
    await userEvent.click(screen.getByRole('button', { name: 'Review and deploy' }))
    expect(await screen.findByRole('button', { name: 'Deploy shop' })).toBeVisible()
    expect(view.inputsOf('stacks.newestFiles').at(-1)).toMatchObject({ choices: { a: 'theirs' } })
    expect(view.inputsOf('stacks.plan')).toMatchObject([{ source: merged }])
  })

  it('asks for another Git path if the latest files cannot be read, and plans with the new path', async () => {
    const git = { url: '/srv/shop', ref: 'main', path: 'old', commit: 'a'.repeat(40) }
    const moved = source('services: {a: {image: moved}}')
    const view = renderEditor('/c/c1/stacks/shop/edit?step=plan&files=newest', {
      ...deployed,
      'stacks.revisions': () => [revision({ git })],
      'stacks.plan': () => plan(),
      'stacks.newestFiles': ({ from }) => {
        if (from === undefined) throw new AppError('input.invalid', 'There is no old in /srv/shop.')
        return { source: moved, conflicts: [] }
      },
    })
    const path = await screen.findByRole('textbox', { name: 'Path in the repository' })
    await userEvent.clear(path)
    await userEvent.type(path, 'new{Enter}')
    expect(await screen.findByRole('button', { name: 'Deploy shop' })).toBeVisible()
    expect(view.inputsOf('stacks.newestFiles').at(-1)).toMatchObject({
      from: { url: '/srv/shop', ref: 'main', path: 'new' },
    })
    expect(view.inputsOf('stacks.plan')).toMatchObject([{ source: moved }])
  })

  it('drops the draft once it is deployed, even if the user left the deploy page', async () => {
    const old = source('services:\n  web:\n    image: nginx:2\n')
    drafts.set(key, { name: 'shop', source: old }, 'o1')
    const view = renderEditor('/c/c1/stacks/shop/edit', deployed)
    expect(await findEditor()).toHaveTextContent('image: nginx:2')
    view.emitOperation(operation({ id: 'o1', state: 'converged' }))
    await waitFor(() =>
      expect(screen.getByRole('textbox', { name: 'docker-compose.yml' })).toHaveTextContent('image: nginx:3'),
    )
  })

  describe.each(['project', 'newest'])('with files=%s', (files) => {
    const git = { url: '/srv/shop', ref: 'main', path: '', commit: 'a'.repeat(40) }
    const withImage = (image: string) => ({ ...source(`services: {a: {image: ${image}}}`), git })
    const [old, latest, mine] = [withImage('old'), withImage('latest'), withImage('mine')]
    const url = `/c/c1/stacks/shop/edit?step=plan&files=${files}`
    const answers: FakeHandlers = {
      ...deployed,
      'stacks.revision': () => ({ revision: revision(), source: old, plan: null }),
      'stacks.plan': () => plan(),
      'stacks.newestFiles': () => ({ source: latest, conflicts: [] }),
    }

    it('asks before the latest files replace undeployed edits', async () => {
      drafts.set(key, { name: 'shop', source: mine, base: revision().id })
      const view = renderEditor(url, answers)
      const discard = await screen.findByRole('button', { name: 'Discard and continue' })
      expect(drafts.get(key)).toMatchObject({ source: mine })
      await userEvent.click(discard)
      expect(await screen.findByRole('button', { name: 'Deploy shop' })).toBeVisible()
      expect(view.inputsOf('stacks.plan').at(-1)).toMatchObject({ source: latest })
      await userEvent.click(await screen.findByRole('button', { name: 'Undo' }))
      await expectDraft(key, { source: mine })
    })

    it('does not ask if the draft was deployed', async () => {
      drafts.set(key, { name: 'shop', source: old, base: revision().id })
      renderEditor(url, answers)
      expect(await screen.findByRole('button', { name: 'Deploy shop' })).toBeVisible()
    })

    it.each([
      [[]],
      [[{ id: 'a', file: 'compose.yml', key: 'services.a.image', ours: 'mine', theirs: null }]],
    ])('shows the same plan after Back and Forward, with the conflicts %j', async (conflicts) => {
      const view = renderEditor(url, {
        ...answers,
        'stacks.newestFiles': () => ({ source: latest, conflicts }),
      })
      if (conflicts.length > 0) {
        await userEvent.click(await screen.findByRole('radio', { name: 'Use the repository’s version' }))
        await userEvent.click(screen.getByRole('button', { name: 'Review and deploy' }))
      }
      await screen.findByRole('status', { name: 'Plan summary' })
      await userEvent.click(screen.getByRole('button', { name: 'Browser back' }))
      await screen.findByText('elsewhere')
      await userEvent.click(screen.getByRole('button', { name: 'Browser forward' }))
      await screen.findByRole('status', { name: 'Plan summary' })
      expect(view.inputsOf('stacks.plan').at(-1)).toMatchObject({ source: latest })
    })
  })

  it('can undo discarding a draft', async () => {
    const files = source('services:\n  web:\n    image: mine:1\n')
    drafts.set(key, { name: 'shop', source: files })
    renderEditor('/c/c1/stacks/shop/edit', deployed)
    expect(await findEditor()).toHaveTextContent('image: mine:1')
    await userEvent.click(screen.getByRole('button', { name: 'Draft' }))
    await userEvent.click(await screen.findByRole('menuitem', { name: 'Discard changes' }))
    await waitFor(() => expect(drafts.get(key)).toBeNull())
    await userEvent.click(await screen.findByRole('button', { name: 'Undo' }))
    await waitFor(() =>
      expect(screen.getByRole('textbox', { name: 'docker-compose.yml' })).toHaveTextContent('image: mine:1'),
    )
  })

  it('keeps the draft after a failed deploy, and does not take that deploy for someone else’s change', async () => {
    let newest = revision({ id: 'r3' })
    const mine = source('services:\n  web:\n    image: mine:1\n')
    drafts.set(key, { name: 'shop', source: mine, base: 'r3' })
    const view = renderEditor('/c/c1/stacks/shop/edit?step=plan', {
      'stacks.revisions': () => [newest],
      'stacks.revision': () => ({ revision: newest, source: source(), plan: null }),
      'stacks.plan': () => plan(),
      'actions.run': () => {
        newest = revision({ id: 'r4', number: 4 })
        return operation({ id: 'o1' })
      },
    })
    await screen.findByRole('status', { name: 'Plan summary' })
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
    view.emitOperation(operation({ id: 'o1', state: 'failed' }))
    await expectDraft(key, { source: mine, base: 'r4' })
    expect(view.inputsOf('drafts.save').at(-1)).toMatchObject({ operation: 'o1' })
    await userEvent.click(await screen.findByRole('button', { name: 'Edit files' }))
    expect(await findEditor()).toHaveTextContent('image: mine:1')
    expect(screen.queryByText(/changed after you started/)).toBeNull()
  })

  it('opens a generated file if only the author has the newest files', async () => {
    renderEditor('/c/c1/stacks/shop/edit', {
      'stacks.revisions': () => [revision({ author: 'bob@laptop', filesUnavailable: true })],
      'stacks.export': () => ({ source: source('# generated'), notes: [] }),
    })
    expect(await findEditor()).toHaveTextContent('# generated')
    expect(screen.getByText(/^Only bob@laptop has the files of revision 3/)).toBeVisible()
  })

  it('does not redeploy a revision while a newer one is loading', async () => {
    const next = Promise.withResolvers<void>()
    let isNewer = false
    const view = renderEditor('/c/c1/stacks/shop/edit?step=plan', {
      ...deployed,
      'stacks.revisions': () => (isNewer ? new Promise(() => {}) : [revision()]),
      'stacks.plan': () => plan({ revision: isNewer ? 4 : 3 }),
      async *'stacks.watchRevisions'() {
        yield [revision()]
        await next.promise
        isNewer = true
        yield [revision({ id: 'r4', number: 4 })]
      },
    })
    await screen.findByRole('status', { name: 'Plan summary' })
    next.resolve()
    await screen.findByText('Review the new plan')
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
    expect(view.inputsOf('actions.run')).toEqual([])
  })

  it('does not deploy a draft over a newer revision until the user keeps it', async () => {
    drafts.set(key, { name: 'shop', source: source('services: {}'), base: 'an older revision' })
    const view = renderEditor('/c/c1/stacks/shop/edit?step=plan', {
      ...deployed,
      'stacks.plan': () => plan(),
      'actions.run': () => operation(),
    })
    expect(await screen.findByText('shop changed after you started this draft')).toBeVisible()
    await screen.findByRole('status', { name: 'Plan summary' })
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
    expect(view.inputsOf('actions.run')).toEqual([])
    await userEvent.click(screen.getByRole('button', { name: 'Keep my draft' }))
    await userEvent.click(screen.getByRole('button', { name: 'Deploy shop' }))
    expect(view.inputsOf('actions.run')).toHaveLength(1)
  })

  it('says if the draft cannot be saved, and then asks before the window closes', async () => {
    let isFull = true
    renderEditor('/c/c1/stacks/shop/edit', {
      ...deployed,
      'stacks.check': () => check({ profiles: ['debug'] }),
      'drafts.save': (draft) => {
        if (isFull) throw new AppError('store.failed', 'The disk is full.')
        return drafts.answers['drafts.save'](draft)
      },
    })
    const close = () => window.dispatchEvent(new Event('beforeunload', { cancelable: true }))
    await userEvent.click(await screen.findByRole('checkbox', { name: 'debug' }))
    expect(await screen.findByRole('status', { name: 'Draft' })).toHaveTextContent('The disk is full.')
    isFull = false
    expect(close()).toBe(false)
    expect(await screen.findByText(/draft saved/)).toBeVisible()
    expect(close()).toBe(true)
  })

  it('renames a secret whose new value Docker rejected, and plans again', async () => {
    const files = source('secrets:\n  key:\n    file: ./key.txt\n')
    drafts.set(key, { name: 'shop', source: files }, 'o1')
    const view = renderEditor('/c/c1/stacks/shop/edit?step=deploy&operation=o1', {
      ...deployed,
      'stacks.plan': () => plan(),
    })
    const newName = { kind: 'secret', key: 'key', name: 'shop_key_v2' }
    const error = { code: 'engine.conflict', message: 'Another value.', hint: '', retryable: false } as const
    view.emitOperation(operation({ id: 'o1', state: 'failed', error: { ...error, details: { newName } } }))
    await userEvent.click(await screen.findByRole('button', { name: /^Rename in file/ }))
    expect(await screen.findByRole('button', { name: 'Deploy shop' })).toBeVisible()
    const text = 'secrets:\n  key:\n    file: ./key.txt\n    name: shop_key_v2\n'
    expect(view.inputsOf('stacks.plan')).toEqual([expect.objectContaining({ source: source(text) })])
    await expectDraft(key, { source: source(text) })
  })

  it('lists problems and moves the cursor to the selected one', async () => {
    renderEditor('/c/c1/stacks/shop/edit', {
      ...deployed,
      'stacks.check': () => check({ problems: [problem()] }),
    })
    await findEditor()
    const problems = within(await screen.findByRole('region', { name: 'Problems' }))
    expect(await problems.findByText('1 error')).toBeVisible()
    await userEvent.click(problems.getByRole('button', { name: /There is no key imagee/ }))
    expect(await findEditor()).toHaveFocus()
    expect(document.querySelector('.cm-activeLineGutter')).toHaveTextContent('3')
    expect(document.querySelector('.cm-lintRange-error')).toHaveTextContent('image:')
  })

  it('shows the source of each variable and sends entered values', async () => {
    const view = renderEditor('/c/c1/stacks/shop/edit', {
      ...deployed,
      'stacks.check': () =>
        check({
          variables: [
            { name: 'TAG', value: '1.0', from: 'default', places: [] },
            { name: 'DB_PASSWORD', value: null, from: 'missing', places: [] },
          ],
          profiles: ['debug'],
        }),
    })
    const variables = within(await screen.findByRole('region', { name: 'Variables' }))
    expect(variables.getByText('default in the file')).toBeVisible()
    expect(variables.getByLabelText('DB_PASSWORD')).toHaveAttribute('type', 'password')
    fireEvent.change(variables.getByLabelText('TAG'), { target: { value: '2.0' } })
    await userEvent.click(screen.getByRole('checkbox', { name: 'debug' }))
    await waitFor(() =>
      expect(view.inputsOf('stacks.check').at(-1)).toMatchObject({
        source: { env: { TAG: '2.0' }, profiles: ['debug'] },
      }),
    )
  })

  it('offers to add files that are referenced but missing', async () => {
    renderEditor('/c/c1/stacks/shop/edit', {
      ...deployed,
      'stacks.check': () => check({ missingFiles: [{ path: 'db.txt', neededBy: 'secrets.db' }] }),
    })
    await userEvent.click(await screen.findByRole('button', { name: 'Add db.txt' }))
    const dialog = within(await screen.findByRole('dialog'))
    expect(dialog.getByRole('textbox', { name: /Path/ })).toHaveValue('db.txt')
    await userEvent.click(dialog.getByRole('button', { name: 'Add file' }))
    expect(await screen.findByRole('textbox', { name: 'db.txt' })).toBeVisible()
  })

  it('restores edits in a new window, and deletes the draft if they are undone', async () => {
    const view = renderEditor('/c/c1/stacks/shop/edit', {
      ...deployed,
      'stacks.check': () => check({ profiles: ['debug'] }),
    })
    await userEvent.click(await screen.findByRole('checkbox', { name: 'debug' }))
    window.dispatchEvent(new Event('beforeunload'))
    view.unmount()
    renderEditor('/c/c1/stacks/shop/edit', {
      ...deployed,
      'stacks.check': () => check({ profiles: ['debug'] }),
    })
    expect(await screen.findByRole('checkbox', { name: 'debug' })).toBeChecked()
    expect(screen.getByText('Your draft was restored.')).toBeVisible()
    await userEvent.click(screen.getByRole('checkbox', { name: 'debug' }))
    expect(drafts.get(key)).toBeNull()
  })
})

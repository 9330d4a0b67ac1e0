// If the user edits a Git stack's files in Swarmdeck, the edits also apply to later commits.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { PendingPlans } from '../plan/pendingPlans.ts'
import { revisionTable } from '../revisions/revisionTable.ts'
import { createFingerprintStore, createVariableStore } from '../revisions/variableStore.ts'
import { openDatabase } from '#core/store/database.ts'
import { readNewestFiles, renameChangedObjects } from './planLatestCommit.ts'
import { localHistory } from '#testing/actions/actionDepsFixture.ts'

const cleanups: Array<() => unknown> = []
afterEach(async () => {
  for (const close of cleanups.splice(0).toReversed()) await close()
})
const folder = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'swarmdeck-git-stack-'))
  cleanups.push(() => rmSync(path, { recursive: true, force: true }))
  return path
}

const file = (image: string, page: string): string =>
  `services:\n  web:\n    image: ${image}\n    configs: [page]\n\n\nconfigs:\n  page:\n${page}    file: ./page.txt\n`

it('a renamed config keeps its name until its content changes', { tags: 'git' }, async () => {
  const repository = folder()
  const commit = (files: Readonly<Record<string, string>>): string => {
    for (const [path, text] of Object.entries(files)) writeFileSync(join(repository, path), text)
    const git = (...args: string[]): string =>
      execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@t', '-C', repository, ...args], {
        encoding: 'utf8',
      }).trim()
    git('init', '-q')
    git('add', '.')
    git('commit', '-qm', 'next')
    return git('rev-parse', 'HEAD')
  }
  const deployed = commit({ 'compose.yml': file('web:1', ''), 'page.txt': 'two' })

  const config = { ID: 'c2', Version: { Index: 1 }, Spec: { Name: 'shop_page_v2', Data: btoa('two') } }
  const fake = await fakeEngine(({ path }) => ({ body: path === '/configs' ? [config] : [] }))
  cleanups.push(() => fake.close())
  const revisions = revisionTable(openDatabase(folder()))
  const secrets = { save: async () => {}, get: () => null, isSaved: () => true, forgetAll: () => {} }
  const named = file('web:1', '    name: shop_page_v2\n')
  revisions.add('', {
    stack: 'shop',
    who: 'ada',
    via: 'browser',
    document: {
      source: {
        files: [
          { path: 'compose.yml', text: named, encoding: 'utf8' },
          { path: 'page.txt', text: 'two', encoding: 'utf8' },
        ],
        compose: ['compose.yml'],
        env: {},
        profiles: [],
        git: { url: repository, ref: '', path: '', commit: deployed },
      },
      secretFiles: [],
      variables: [],
      plan: null,
      digests: {},
      images: {},
      created: 1,
      updated: 0,
      removed: 0,
    },
  })
  const context = {
    engine: fake.engine,
    state: emptyClusterState({ state: 'idle' }),
    isReadOnly: false,
    logins: async () => null,
    stacks: {
      plans: new PendingPlans(),
      history: localHistory,
      revisions,
      variables: createVariableStore(secrets),
      marks: createFingerprintStore(secrets),
      images: { list: () => [] },
      nodes: async () => ({ volumes: new Map(), holders: new Map() }),
      lastLocation: () => null,
      nodeHost: () => expect.fail(),
      freeDisk: async () => new Map(),
      scaledByLoad: () => new Set<string>(),
      shares: { list: () => [] },
      git: { env: { PATH: process.env['PATH'], HOME: '/nonexistent' } },
    },
  }
  const newest = async () => {
    const { signal } = new AbortController()
    const request = { connectionId: 'c', stack: 'shop' }
    const history = context.stacks.revisions.list(context.state.info?.swarmId ?? '', request.stack)
    const merged = await readNewestFiles(history, request, context, signal)
    const source = await renameChangedObjects(context, request, merged.source, signal)
    return [source.files.map(({ text }) => text), source.git?.commit]
  }

  const second = commit({ 'compose.yml': file('web:2', '') })
  expect(await newest()).toEqual([[named.replace('web:1', 'web:2'), 'two'], second])

  const third = commit({ 'page.txt': 'three' })
  const renamed = named.replace('web:1', 'web:2').replace('page_v2', 'page_v3')
  expect(await newest()).toEqual([[renamed, 'three'], third])
})

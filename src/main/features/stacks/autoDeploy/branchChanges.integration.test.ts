import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { sampleService, sampleTask } from '#testing/shared/samples.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { lastReadFromGit, stackPlan, type GitOrigin } from '#shared/model/swarm/stack.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { BranchChanges } from './branchChanges.ts'
import { isDeployStuck } from '../revisions/isDeployStuck.ts'
import { fetchNewestFiles } from '../files/fetchNewestFiles.ts'
import { readRepository } from '../files/readRepository.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stub } from '#testing/stub.ts'

const deps = { env: { PATH: process.env['PATH'], HOME: '/nonexistent' } }
const { signal } = new AbortController()
const compose = (image: string): string =>
  `services:\n  web:\n    image: ${image}\n    env_file: shared/site.env\n    volumes: [./html:/html]\n`

// Creating a symbolic link needs a privilege on Windows.
describe('comparing a branch with the deployed commit', { tags: 'posix' }, () => {
  let repository: TestRepository
  let branches: BranchChanges
  const read = async (path = 'stacks/shop') =>
    (await readRepository({ url: repository.url, ref: '', path }, deps, signal)).source
  const waiting = async (deployed: GitOrigin): Promise<string[]> =>
    (await branches.compare(deployed, revisionFixture(1), signal)).commits.map(({ subject }) => subject)

  beforeEach(() => {
    repository = new TestRepository()
    branches = new BranchChanges(stub({ git: deps }))
    repository.commit('Start', {
      'stacks/shop/compose.yml': compose('web:1'),
      'stacks/shop/shared': { link: '../../current' },
      current: { link: 'blue' },
      'blue/site.env': 'COLOR=blue',
      'green/site.env': 'COLOR=green',
    })
  })
  afterEach(() => repository.remove())

  it('finds a change behind a chain of symbolic links, and ignores other files and reverted changes', async () => {
    const { git } = await read()
    repository.commit('Darken blue', { 'blue/site.env': 'COLOR=navy' })
    repository.commit('Darken green', { 'green/site.env': 'COLOR=olive' })
    expect(await waiting(git)).toEqual(['Darken blue'])
    repository.commit('Revert', { 'blue/site.env': 'COLOR=blue' })
    expect(await waiting(git)).toEqual([])
  })

  it('finds a change of only a mounted file’s mode', async () => {
    repository.commit('Add a tool', { 'stacks/shop/html/tool': 'tool' })
    const { git } = await read()
    repository.commit('Make it executable', { 'stacks/shop/html/tool': { executable: 'tool' } })
    expect(await waiting(git)).toEqual(['Make it executable'])
  })

  it.each([
    ['a link that points elsewhere', { current: { link: 'green' } }],
    ['a new file in a mounted folder', { 'stacks/shop/html/index.html': 'Hello' }],
    ['a deleted Compose file', { 'stacks/shop/compose.yml': null }],
  ])('finds %s', async (subject, files) => {
    const { git } = await read()
    repository.commit(subject, files)
    expect(await waiting(git)).toEqual([subject])
  })

  it('does not report a change if fetching the deployed commit fails once', async () => {
    const { git } = await read()
    repository.commit('Darken green', { 'green/site.env': 'COLOR=olive' })
    const folder = join(repository.url, '.git')
    const failOnce = `#!/bin/sh
case "$*" in *fetch*) mkdir '${folder}/failed' 2>/dev/null && exit 1 ;; esac
PATH=\${PATH#*:} exec git "$@"`
    writeFileSync(join(folder, 'git'), failOnce, { mode: 0o755 })
    branches = new BranchChanges(stub({ git: { env: { ...deps.env, PATH: `${folder}:${deps.env.PATH}` } } }))
    expect(await waiting(git)).toEqual([])
    expect(existsSync(join(folder, 'failed'))).toBe(true)
  })

  it('detects a force push to an earlier commit or to an unrelated history', async () => {
    repository.commit('Update', { 'stacks/shop/compose.yml': compose('web:2') })
    const { git } = await read()
    repository.git('reset', '-q', '--hard', 'HEAD~1')
    expect(await waiting(git)).toEqual(['Start'])
    repository.squash('Squash')
    expect(await waiting(git)).toEqual(['Squash'])
  })

  it('ignores a rewritten commit with the same files', async () => {
    const { git } = await read()
    repository.git('commit', '-q', '--amend', '-m', 'Reword')
    expect(await waiting(git)).toEqual([])
  })

  it('reads the new target if the path of the stack is itself a link, with its override file', async () => {
    repository.commit('Link', { live: { link: 'stacks/shop' }, 'next/compose.yml': compose('web:2') })
    const before = await read('live')
    repository.commit('Switch', { live: { link: 'next' }, 'next/compose.override.yml': 'services: {}' })
    const { source } = await fetchNewestFiles(before, before.git, {
      stack: 'shop',
      mayDiffer: async () => false,
      variables: {},
      git: deps,
      signal,
    })
    expect(source.files[0]?.text).toBe(compose('web:2'))
    expect(source.compose).toEqual(['compose.yml', 'compose.override.yml'])
  })
})

describe('the Git location that a stack tracks', () => {
  const revision = (commit: string, day?: number) => ({
    git: {
      url: '/srv/shop',
      ref: '',
      path: '',
      commit,
      ...(day && { readAt: `2026-01-0${day}T00:00:00.000Z` }),
    },
  })
  it.each([
    ['a rollback', [revision('v2', 2), revision('v3', 3), revision('v2', 2)], 'v3'],
    ['a forced push', [revision('v2', 4), revision('v3', 3), revision('v2', 2)], 'v2'],
    ['a rollback by an older release', [revision('v2'), revision('v3'), revision('v2')], 'v3'],
    [
      'a rollback to a revision of an older release',
      [revision('v2'), revision('v3', 3), revision('v2')],
      'v3',
    ],
    ['a deploy of other files', [{}, revision('v2', 2)], undefined],
  ])('after %s', (_, revisions, commit) => {
    expect(lastReadFromGit(revisions)?.commit).toBe(commit)
  })
})

describe('a running deploy', () => {
  const item = { kind: 'service', id: null, restarts: true, tasks: 1, fields: [], fieldCount: 0, note: '' }
  const plan = stackPlan.parse({
    id: 'p',
    connectionId: 'c',
    stack: 'shop',
    items: [
      { ...item, name: 'web', verb: 'update' },
      { ...item, name: 'migrate', verb: 'update' },
      { ...item, name: 'other', verb: 'leave' },
    ],
    findings: [],
    blocked: false,
    prune: true,
    resolveImage: 'always',
    commands: [],
    revision: null,
    asOf: '2026-01-01T00:00:00.000Z',
  })
  const deploy = revisionFixture(1, { plan }, 'running')
  const createdAt = deploy.revision.at
  const service = (name: string, more: Partial<Service> = {}) => sampleService({ id: name, name, ...more })
  const job = service('migrate', { mode: { kind: 'replicated-job', total: 1, concurrent: 1 } })
  const task = (serviceId: string, phase: Task['phase'], error: string | null = null) =>
    sampleTask({ id: `${serviceId}.${phase}`, serviceId, phase, error, createdAt })
  const unscheduled = task('web', 'pending', 'no suitable node')
  const byId = <T extends { id: string }>(items: T[]) => new Map(items.map((each) => [each.id, each]))

  it.each<[string, boolean, Service[], Task[], number]>([
    ['no node fits a task', true, [service('web')], [unscheduled], 60],
    ['a replica is overdue', true, [service('web', { overdue: 1 })], [], 60],
    ['a task has only just become pending', false, [service('web')], [unscheduled], 5],
    ['a task starts slowly', false, [service('web')], [task('web', 'starting')], 300],
    ['only an unchanged service is down', false, [service('other', { overdue: 1 })], [], 60],
    ['a job still runs', false, [service('web'), job], [unscheduled, task('migrate', 'running')], 300],
    ['the job has finished', true, [service('web'), job], [unscheduled, task('migrate', 'complete')], 300],
  ])('if %s, is stuck: %s', (_, expected, services, tasks, seconds) => {
    const state = { services: byId(services), tasks: byId(tasks) }
    expect(isDeployStuck(deploy, state, Date.parse(createdAt) + seconds * 1000)).toBe(expected)
  })
})

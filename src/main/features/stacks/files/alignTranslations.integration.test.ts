// Merges a new commit into a project that an earlier version translated.
import { expect, onTestFinished, test } from 'vitest'
import { readProjectRecord, TRANSLATOR_VERSION } from '#shared/compose/projectRecord.ts'
import type { MergeChoices } from '#shared/model/swarm/stack.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { fetchNewestFiles } from './fetchNewestFiles.ts'
import { digestComposeFiles, readRepository, type GitSource } from './readRepository.ts'
import { translateProject } from './translateProject.ts'

const { signal } = new AbortController()
const git = { env: process.env }

const compose = (mode: string) => `services:
  web:
    build: .
    environment: { MODE: ${mode} }
    volumes: [./instance:/app/instance, ./app.conf:/etc/app.conf:ro]
`
/** As version 0.3 wrote it, without the mount of ./instance. */
const RELEASED_TRANSLATION = `version: "3.8"
services:
  web:
    image: swarmdeck.invalid/unbuilt # Swarmdeck builds this image
    environment: {MODE: first}
    configs:
      - source: app_conf
        target: /etc/app.conf
configs:
  app_conf:
    file: ./app.conf

x-swarmdeck:
  origin: "git"
  files:
    - "compose.yaml"
  local: "false"
  notes:
    - severity: "note"
      code: "mountLeftOut"
      message: "web: ./instance is no longer mounted because its content is in the image."
      hint: "The image is built from these files."
  builds:
    web:
      context: "."
      dockerfile: "Dockerfile"
`

const withText = (source: GitSource, edit: (text: string) => string): GitSource => ({
  ...source,
  files: source.files.map((file) =>
    file.path === 'compose.yaml' ? { ...file, text: edit(file.text) } : file,
  ),
})
const addVersion = (text: string) => text.replace('file: ./app.conf\n', '$&    name: shop_app_conf_v2\n')
const addUser = (text: string) => text.replace('  web:\n', '$&    user: app\n')

async function deployWithVersion03(edit: (text: string) => string) {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const location = { url: repository.url, ref: '', path: '' }
  repository.commit('Start', {
    'compose.yaml': compose('first'),
    Dockerfile: 'FROM python\nCOPY . /app',
    'app.conf': 'one',
  })
  const translated = withText(
    (await readRepository(location, git, signal)).source,
    () => RELEASED_TRANSLATION,
  )
  const origin = { ...translated.git, composeDigest: digestComposeFiles(translated) }
  let deployed = withText({ ...translated, git: origin }, edit)
  return async function update(mode: string, choices?: MergeChoices) {
    repository.commit('Change', { 'compose.yaml': compose(mode) })
    const translate = (committed: GitSource): GitSource => {
      const { source } = translateProject(committed, {
        stack: 'shop',
        choices: {},
        env: {},
        shares: [],
        isLocal: false,
        deployed,
      })
      return { ...source, git: source.git ?? committed.git }
    }
    const options = {
      stack: 'shop',
      variables: {},
      git,
      signal,
      translate,
      choices,
      mayDiffer: async () => false,
    }
    const { source, conflicts } = await fetchNewestFiles(deployed, location, options)
    deployed = { ...source, git: source.git ?? origin }
    const { file } = loadStack(source)
    expect(readProjectRecord(source)).toMatchObject({ translator: TRANSLATOR_VERSION, notes: [] })
    const [web] = file?.services ?? []
    return {
      conflicts: conflicts.map(({ key }) => key),
      ids: conflicts.map(({ id }) => id),
      mode: web?.environment?.['MODE'],
      volume: web?.volumes?.[0]?.source,
      user: web?.user,
      config: file?.configs['app_conf']?.name,
    }
  }
}

test('an unedited project takes the new translation, and keeps its configs’ versions', async () => {
  const update = await deployWithVersion03(addVersion)
  const expected = { conflicts: [], volume: 'instance', config: 'shop_app_conf_v2' }
  expect(await update('second')).toMatchObject({ ...expected, mode: 'second' })
  expect(await update('third')).toMatchObject({ ...expected, mode: 'third' })
})

test('an edited project shows each difference as a conflict, once', async () => {
  const editedProject = () => deployWithVersion03((text) => addUser(addVersion(text)))
  const { conflicts, ids } = await (await editedProject())('second')
  expect(conflicts.toSorted()).toEqual(['services.web.user', 'services.web.volumes'])

  const update = await editedProject()
  const choices = { [ids[conflicts.indexOf('services.web.volumes')] ?? '']: 'theirs' } as const
  const expected = { volume: 'instance', user: 'app', config: 'shop_app_conf_v2' }
  expect(await update('second', choices)).toMatchObject({ ...expected, mode: 'second' })
  expect(await update('third')).toMatchObject({ ...expected, mode: 'third', conflicts: [] })
})

test.each([
  ['unedited', '', false, []],
  ['unedited, after a force push', '', true, []],
  ['edited', '    user: app\n', false, ['services.jobs.user']],
])('a project with an included file becomes one file: %s', async (_, edit, isBaseMissing, expected) => {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const location = { url: repository.url, ref: '', path: '' }
  const service = (name: string, tag: number) => `services:\n  ${name}:\n    image: ${name}:${tag}\n`
  const [restart, policy] = [
    '    restart: always\n',
    '    deploy:\n      restart_policy:\n        condition: any\n',
  ]
  repository.commit('Start', {
    'compose.yaml': `include: [jobs.yaml]\n${service('web', 1)}${restart}`,
    'jobs.yaml': service('jobs', 1) + restart,
  })
  const { source: committed } = await readRepository(location, git, signal)
  const asVersion03 = (more: string): GitSource => ({
    ...committed,
    compose: ['compose.yaml', 'jobs.yaml'],
    files: [
      ['compose.yaml', `${service('web', 1)}${policy}x-swarmdeck:\n  origin: "git"\n`],
      ['jobs.yaml', service('jobs', 1) + policy + more],
    ].map(([path = '', text]) => ({ path, text: `version: "3.8"\n${text}`, encoding: 'utf8' })),
  })
  const commit = isBaseMissing ? 'f'.repeat(40) : committed.git.commit
  const deployed = {
    ...asVersion03(edit),
    git: { ...committed.git, commit, composeDigest: digestComposeFiles(asVersion03('')) },
  }
  repository.commit('Change', { 'jobs.yaml': service('jobs', 2) + restart })
  const translate = (each: GitSource): GitSource => ({
    ...each,
    ...translateProject(each, { stack: 'shop', deployed }).source,
  })
  const options = { stack: 'shop', variables: {}, git, signal, translate, mayDiffer: async () => false }

  const { source, conflicts } = await fetchNewestFiles(deployed, location, options)

  expect(conflicts.map(({ key }) => key)).toEqual(expected)
  expect(source.compose).toEqual(['compose.yaml'])
  expect(loadStack(source).file?.services.map(({ image, user }) => [image, user])).toEqual([
    ['web:1', undefined],
    ['jobs:2', edit ? 'app' : undefined],
  ])
})

test.each([
  ['version 0.3', ''],
  ['version 0.4, after an update that kept the edits', `  translator: "${TRANSLATOR_VERSION}"\n`],
])('the env file follows the commits, although %s names a generated copy', async (_, translator) => {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const location = { url: repository.url, ref: '', path: '' }
  const service = 'services:\n  web:\n    image: web:1\n'
  repository.commit('Start', {
    'compose.yaml': `${service}    env_file: app.env\n`,
    'app.env': 'TITLE="News"\n',
  })
  const { source: committed } = await readRepository(location, git, signal)
  const edited = `${service}    user: app\n    env_file: app.swarm.env\nx-swarmdeck:\n  origin: "git"\n${translator}`
  const deployed = withText(committed, () => edited)
  deployed.files.push({ path: 'app.swarm.env', text: 'TITLE=News\n', encoding: 'utf8' })
  repository.commit('Change', { 'app.env': 'TITLE="Sports"\n' })
  const translate = (each: GitSource): GitSource => ({
    ...each,
    ...translateProject(each, { stack: 'shop', deployed }).source,
  })
  const options = { stack: 'shop', variables: {}, git, signal, translate, mayDiffer: async () => false }

  const { source, conflicts } = await fetchNewestFiles(deployed, location, { ...options, choices: 'ours' })

  expect(conflicts.map(({ key }) => key)).not.toContain('services.web.env_file')
  expect(loadStack(source).file?.services).toMatchObject([{ user: 'app', environment: { TITLE: 'Sports' } }])
})

test.each([
  ['takes the new translation if it is unedited', '', 'true'],
  ['keeps its values without a conflict if it is edited', '    user: app\n', 'True'],
])('a project of version 0.4 %s', async (_, edit, expected) => {
  const repository = new TestRepository()
  onTestFinished(() => repository.remove())
  const location = { url: repository.url, ref: '', path: '' }
  const service = (tag: number) =>
    `services:\n  web:\n    image: web:${tag}\n    environment:\n      DEBUG: True\n`
  repository.commit('Start', { 'compose.yaml': service(1) })
  const translate = (each: GitSource): GitSource => ({
    ...each,
    ...translateProject(each, { stack: 'shop' }).source,
  })
  const released = withText(translate((await readRepository(location, git, signal)).source), (text) =>
    text.replace('DEBUG: "true"', 'DEBUG: "True"').replace(/translator: "\d+"/, 'translator: "2"'),
  )
  const deployed = withText(
    { ...released, git: { ...released.git, composeDigest: digestComposeFiles(released) } },
    (text) => text.replace('    environment:', `${edit}$&`),
  )
  repository.commit('Change', { 'compose.yaml': service(2) })
  const options = { stack: 'shop', variables: {}, git, signal, translate, mayDiffer: async () => false }

  const { source, conflicts } = await fetchNewestFiles(deployed, location, options)

  expect(conflicts).toEqual([])
  expect(loadStack(source).file?.services).toMatchObject([
    { image: 'web:2', environment: { DEBUG: expected } },
  ])
})

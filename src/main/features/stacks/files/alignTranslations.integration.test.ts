// Merges a new commit into a project that an earlier version translated.
import { expect, onTestFinished, test } from 'vitest'
import { readProjectRecord, TRANSLATOR_VERSION } from '../../../../shared/compose/projectRecord.ts'
import type { MergeChoices } from '../../../../shared/model/swarm/stack.ts'
import { TestRepository } from '../../../../testing/stacks/repositoryFixture.ts'
import { loadStack } from '../../../core/compose/loadStack.ts'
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

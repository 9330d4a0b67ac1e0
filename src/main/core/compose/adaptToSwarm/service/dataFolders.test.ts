import { expect, it } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../../loadStack.ts'
import { adaptStack } from '../adaptStack.ts'

interface Options {
  /** By service, its mounts. */
  readonly services?: Readonly<Record<string, string>>
  readonly tracked?: string[]
  readonly untracked?: string[]
  readonly choices?: AdaptChoices
  readonly deployed?: StackSource
}

/** The project is too large to be read, as most are. */
function translate({
  services = { web: '.:/app' },
  tracked = [],
  untracked = [],
  choices,
  deployed,
}: Options) {
  const lines = Object.entries(services).map(
    ([name, mounts]) => `  ${name}: { build: ., volumes: [${mounts}] }`,
  )
  const project = {
    ...sourceOf({
      'compose.yml': `services:\n${lines.join('\n')}\nvolumes: { own: {} }`,
      Dockerfile: 'FROM python\nWORKDIR /app\nCOPY . .',
    }),
    listings: {
      '.': { tracked: ['main.py', ...tracked], untracked, skippedLinks: [], read: 'none' as const },
    },
  }
  const stored = deployed && readProjectRecord(deployed)?.choices
  const { source, unread } = adaptStack(project, {
    stack: 'shop',
    choices: { ...stored, ...choices },
    deployed,
  })
  const mounts = loadStack(source).file?.services.flatMap(({ name, volumes = [] }) =>
    volumes.map((each) => `${name} ${each.source}:${each.target}`),
  )
  return { source, mounts, unread, notes: readProjectRecord(source)?.notes.map(({ code }) => code) }
}
const keep = (text: string) => ({ 'services.web.dataFolders': { way: 'keep', text } })

it.each<[string, Options, string[]]>([
  ['an ignored folder', { untracked: ['uploads/2027/a.jpg'] }, ['web uploads:/app/uploads']],
  [
    'a folder with a placeholder',
    { tracked: ['static/uploads/.gitkeep'] },
    ['web static_uploads:/app/static/uploads'],
  ],
  ['no folder with tracked content', { tracked: ['data/a.json'], untracked: ['data/b.json'] }, []],
  [
    'no other ignored folder',
    { untracked: ['out/a', 'node_modules/a/data/b', '.next/media/a', 'dist/media/a'] },
    [],
  ],
  [
    'no folder that has a mount',
    { services: { web: '.:/app, own:/app/uploads' }, untracked: ['uploads/a'] },
    ['web own:/app/uploads'],
  ],
])('gives a new project a volume for %s', (_, options, mounts) => {
  expect(translate(options).mounts).toEqual(mounts)
})

it('keeps the volume in a fresh clone, for a renamed service, and beside a local database', () => {
  const deployed = translate({ untracked: ['instance/a.jpg'] }).source
  expect(translate({ deployed, services: { app: '.:/app' } }).mounts).toEqual(['app instance:/app/instance'])
  expect(translate({ deployed, untracked: ['instance/a.db'] }).mounts).toEqual(['web instance:/app/instance'])
})

it('gives a deployed project a volume only by a choice, for all services with the folder', () => {
  const services = { web: '.:/app', worker: '.:/srv' }
  const options = { services, deployed: translate({ services }).source, untracked: ['uploads/a.jpg'] }
  expect(translate(options).mounts).toEqual([])

  const first = translate({ ...options, choices: keep('/app/uploads/') })
  expect(first.mounts).toEqual(['web uploads:/app/uploads', 'worker uploads:/srv/uploads'])
  expect(translate({ deployed: first.source, choices: keep('/app/out') }).mounts).toEqual([
    'web out:/app/out',
    'web uploads:/app/uploads',
  ])
})

it('lets Docker fill a chosen folder from the image, if its tracked files were not read', () => {
  const files = { tracked: ['img/logo.png'], untracked: ['img/a.jpg'] }
  const { source, notes } = translate({ ...files, choices: keep('/app/img') })
  expect(source.files[0]?.text).toMatch(/img:\/app\/img(?!:nocopy)/)
  expect(notes).not.toContain('mountTooLarge')
})

it('asks for the tracked files of a folder that may be chosen', () => {
  expect([...(translate({ tracked: ['public/pictures/logo.png'] }).unread ?? [])]).toEqual([
    ['public/pictures', 'tracked'],
  ])
})

it('warns about a path outside the mounts', () => {
  expect(translate({ choices: keep('/app/../etc') })).toMatchObject({
    mounts: [],
    notes: expect.arrayContaining(['dataFolderUnknown']),
  })
})

// Compares a browser's upload of a folder with Git, and with reading the folder by its path.
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { describe, expect, it } from 'vitest'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { listUploadNeeds } from '../../main/features/stacks/files/listUploadNeeds.ts'
import { readStackFolder } from '../../main/features/stacks/files/readStackFolder.ts'
import { readUpload } from '../../renderer/features/deploy/readUpload.ts'
import { selectionFromFiles } from '../../renderer/features/stacks/editor/readFiles.ts'
import type { Client } from '#shared/contract/index.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { stub } from '../stub.ts'
import { createProjectFolder, type Files } from './projectFolder.ts'

const COMPOSE = { 'compose.yaml': 'services: { web: { image: nginx } }' }
const many = (folder: string, count: number): Files =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${folder}/${index}.txt`, 'x']))
const listPaths = ({ files }: StackSource) => files.map(({ path }) => path).toSorted()

function checkOut(committed: Files, local: Files = {}, ...init: string[]) {
  const { folder, write } = createProjectFolder('shop', committed)
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=Ada', '-c', 'user.email=ada@example.com', ...args], {
      cwd: folder,
      encoding: 'utf8',
    }).trim()
  git('init', '-q', ...init)
  git('add', '--force', '.')
  git('commit', '-qm', 'First')
  write(local)
  const client = stub<Client>({
    stacks: {
      listUploadNeeds: (input: { source: StackSource; untracked: [] }) =>
        listUploadNeeds(input.source, input.untracked),
    },
  })
  const upload = () => {
    const found = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) =>
      each.isFile(),
    )
    const files = found.map(({ parentPath, name }) =>
      Object.assign(new File([readFileSync(join(parentPath, name))], name), {
        webkitRelativePath: `shop/${relative(folder, join(parentPath, name)).replaceAll('\\', '/')}`,
      }),
    )
    return readUpload(client, selectionFromFiles(files))
  }
  return { folder, git, upload }
}

describe('an upload', { tags: 'git' }, () => {
  it('ignores the same files as Git', async () => {
    const names = [
      'a.log',
      'keep.log',
      'A.LOG',
      'tmp/a',
      'top',
      'deep/top',
      'deep/a.log',
      'doc/a.md',
      'deep/doc/a.md',
      'own',
    ]
    const { git, upload } = checkOut(
      {
        ...COMPOSE,
        '.gitignore': '\uFEFF*.log\r\n!keep.log\r\ntmp/\r\n',
        '[id]/.gitignore': '# top\n\n!tmp/\n/top\ndoc/*.md\nkeep.log \n!deep/a.log',
        'forced.log': '',
      },
      {
        ...Object.fromEntries(
          ['', '[id]/', 'i/'].flatMap((folder) => names.map((name) => [folder + name, ''])),
        ),
        '.git/info/exclude': 'own\nkeep.log',
      },
    )
    const expected = git('ls-files', '--cached', '--others', '--exclude-standard').split('\n')
    expect(listPaths(await upload())).toEqual(expected.toSorted())
  })

  it.each([[[]], [['--object-format=sha256']]])(
    'names its commit, but does not call it clean (%j)',
    async (init) => {
      const { git, upload, folder } = checkOut(COMPOSE, {}, ...init)
      for (const command of [
        'status',
        'pack-refs --all',
        'commit --allow-empty -m Second',
        'checkout -q --detach HEAD~',
      ]) {
        git(...command.split(' '))
        expect((await upload()).code).toEqual({
          commit: git('rev-parse', 'HEAD'),
          subject: '',
          isUnverified: true,
        })
      }
      git('checkout', '-q', '--orphan', 'empty')
      expect((await upload()).code).toBeUndefined()
      rmSync(join(folder, '.git'), { recursive: true })
      expect((await upload()).code).toBeUndefined()
    },
  )

  const project = {
    'compose.yaml': `include: [local.yaml]
services:
  web:
    build: .
    env_file: [web.env]
    secrets: [token]
    configs: [settings]
    volumes: [./certs:/certs:ro, ./maps:/maps:ro, ./www:/www, ./uploads:/uploads, ./conf:/etc/web, .:/app]
secrets: { token: { file: ./token.txt } }
configs: { settings: { file: ./settings.ini } }`,
    Dockerfile: 'FROM nginx\nCOPY . /app\nCOPY dist /site\n',
    '.gitignore': '.venv\n*.env\n*.txt\n*.ini\nlocal.yaml\n*.override.yaml\ncerts\ndist\n',
    'www/index.php': 'code',
    'www/robots.txt': 'tracked, although it is ignored',
    'uploads/.gitkeep': '',
  }
  const local = {
    '.env': 'TAG=7',
    'local.yaml': 'services: { cache: { image: "redis:${TAG}", env_file: cache.env } }',
    'compose.override.yaml': 'services: { web: { environment: [DEBUG=1] } }',
    'cache.env': 'A=1',
    'web.env': 'B=2',
    'token.txt': 'token',
    'settings.ini': 'c=3',
    'certs/site.pem': 'certificate',
    'conf/web.ini': 'd=4',
    'dist/index.html': 'built',
    'www/draft.php': 'neither tracked nor ignored',
    ...many('maps', 60),
    ...many('uploads', 60),
    ...many('.venv', 600),
  }

  it('is translated like its path, with the ignored files that it needs', async () => {
    const { folder, upload } = checkOut(project, local)
    const [uploaded, read] = [await upload(), await readStackFolder(folder, new AbortController().signal)]
    const translate = (source: StackSource) => {
      const { files } = adaptStack({ ...source, origin: undefined }, { stack: 'shop', choices: {} }).source
      return files.find(({ path }) => path === 'compose.yaml')?.text
    }
    expect(translate(uploaded)).toBe(translate(read))
    const others = ['.gitignore', 'dist/index.html', 'uploads/.gitkeep']
    expect(listPaths(uploaded)).toEqual([...new Set([...listPaths(read), ...others])].toSorted())
    expect(uploaded.listings?.['www']).toEqual(read.listings?.['www'])
  })

  it.each([
    ['add --intent-to-add www/draft.php', true],
    ['update-index --index-version 4', true],
    ['update-index --split-index', true],
    ['status', false],
  ])('finds the tracked files after git %s', async (command, hasDraft) => {
    const { git, upload } = checkOut(
      { ...project, 'www/zoo.php': '' },
      { 'www/draft.php': '', 'web.env': '' },
    )
    git(...command.split(' '))
    const { tracked = [] } = (await upload()).listings?.['www'] ?? {}
    expect(tracked.filter((path) => path.endsWith('.php'))).toEqual([
      ...(hasDraft ? ['www/draft.php'] : []),
      'www/index.php',
      'www/zoo.php',
    ])
  })

  it('takes executable bits from the index, or else from a program’s header', async () => {
    const { git, upload } = checkOut({ ...project, 'www/tool': 'tool' }, { 'maps/program': '\x7FELF\x02\0' })
    git('update-index', '--chmod=+x', 'www/tool')
    const { listings } = await upload()
    expect(listings?.['www']?.modes).toEqual([{ path: 'www/tool', isTracked: true }])
    expect(listings?.['maps']?.modes).toEqual([{ path: 'maps/program', isTracked: false }])
  })

  it('names the way out if it is too large', async () => {
    await expect(checkOut(COMPOSE, many('.venv', 600)).upload()).rejects.toMatchObject({
      message: '601 files would be uploaded, but the limit is 500.',
      hint: expect.stringMatching(/\.gitignore.*path on the host/),
    })
  })
})

import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { withClone } from '#core/git/cloneRepository.ts'
import { getHeadCommit, getLatestCommit, listRecentCommits, listRefs } from '#core/git/queryGit.ts'
import { readStackFolder } from './readStackFolder.ts'

/** A separate temporary folder, so that these tests do not see clones made by other test files. */
const temporary = mkdtempSync(join(tmpdir(), 'stack-files-'))
beforeEach(() => void vi.stubEnv('TMPDIR', temporary))
afterAll(() => {
  vi.unstubAllEnvs()
  rmSync(temporary, { recursive: true, force: true })
})

const folders: string[] = []
afterEach(() => folders.splice(0).forEach((each) => rmSync(each, { recursive: true, force: true })))
const { signal } = new AbortController()

function folderWith(files: Readonly<Record<string, string | Buffer>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'stack-files-'))
  folders.push(folder)
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), content)
  }
  return folder
}
const shop = {
  'docker-compose.yml': `services:
  web:
    image: nginx
    env_file: [web.env, "\${MISSING}/x.env"]
    volumes: ["./conf:/etc/conf:ro", "/etc/passwd:/x", "./big.bin:/big"]
    build: ./app
    extends: { file: common/base.yml, service: base }
configs:
  a: { file: ./a.conf }
secrets:
  s: { file: secret.bin }
`,
  'docker-compose.override.yml': 'services: {}\n',
  'common/base.yml': 'services:\n  base:\n    image: x\n    env_file: base.env\n',
  'common/base.env': 'B=1\n',
  'web.env': 'A=1\n',
  'a.conf': 'a',
  'secret.bin': Buffer.from([0, 255, 1]),
  'conf/nested/x.conf': 'x',
  'big.bin': Buffer.alloc(2 * 1024 * 1024),
  'app/Dockerfile': 'FROM x',
  '.env': 'C=1\n',
  id_rsa: 'private',
}
const paths = (source: { files: readonly { path: string }[] }): string[] =>
  source.files.map(({ path }) => path).sort()

describe('importing a folder', () => {
  it('reads the references of a file with a syntax error', async () => {
    const text = shop['docker-compose.yml'].replace('image: nginx', 'image: [a{b]')
    const source = await readStackFolder(folderWith({ ...shop, 'docker-compose.yml': text }), signal)
    expect(paths(source)).toEqual(expect.arrayContaining(['web.env', 'conf/nested/x.conf']))
  })

  it('reads a lowercase dockerfile, which shows that a mount is code', async () => {
    const text = 'services: { web: { build: ., volumes: [".:/app"] } }'
    const source = await readStackFolder(
      folderWith({ 'compose.yml': text, dockerfile: 'FROM x\nCOPY . /app' }),
      signal,
    )
    expect(adaptStack(source, { stack: 'shop' }).adaptations.map(({ way }) => way)).toContain('out')
  })

  it('reads the mounts of a file with thousands of aliases', async () => {
    const services = Array.from({ length: 1500 }, (_, index) => `  s${index}: *app\n`).join('')
    const text = `x-app: &app { image: a, volumes: ["./a.conf:/a.conf"] }\nservices:\n${services}`
    expect(
      paths(await readStackFolder(folderWith({ 'compose.yml': text, 'a.conf': 'a' }), signal)),
    ).toContain('a.conf')
  })

  it('reads only the Compose files and the files they reference', async () => {
    const source = await readStackFolder(folderWith(shop), signal)
    expect(source.compose).toEqual(['docker-compose.yml', 'docker-compose.override.yml'])
    expect(paths(source)).toEqual([
      '.env',
      'a.conf',
      'app/Dockerfile',
      'common/base.env',
      'common/base.yml',
      'conf/nested/x.conf',
      'docker-compose.override.yml',
      'docker-compose.yml',
      'secret.bin',
      'web.env',
    ])
    expect(source.files.find(({ path }) => path === 'secret.bin')).toEqual({
      path: 'secret.bin',
      encoding: 'base64',
      text: 'AP8B',
    })
  })

  it('reads a stack folder that is itself mounted, without duplicates or .git', async () => {
    const text = 'services: {web: {image: nginx, volumes: [".:/srv:ro"]}}\n'
    const files = { 'compose.yaml': text, 'index.html': 'hello', '.git/HEAD': 'x' }
    expect(paths(await readStackFolder(folderWith(files), signal))).toEqual(['compose.yaml', 'index.html'])
  })

  it('accepts the path of any YAML file, and does not guess between several', async () => {
    const folder = folderWith({ 'one.yml': 'services: {}', 'two.yaml': 'services: {}' })
    expect(await readStackFolder(join(folder, 'two.yaml'), signal)).toMatchObject({ compose: ['two.yaml'] })
    await expect(readStackFolder(folder, signal)).rejects.toThrow(
      'contains 2 Compose files: one.yml, two.yaml.',
    )
  })

  it('does not mistake another YAML file for the Compose file', async () => {
    const other = { 'pnpm-lock.yaml': 'lockfileVersion: 9' }
    await expect(readStackFolder(folderWith(other), signal)).rejects.toMatchObject({
      details: { choices: [] },
    })
    const folder = folderWith({ ...other, 'prod.yml': 'services: {}' })
    expect(await readStackFolder(folder, signal)).toMatchObject({ compose: ['prod.yml'] })
  })

  it.each([
    ['a file that is not YAML', { id_rsa: 'x' }, 'id_rsa', 'id_rsa is not a Compose file.'],
    ['a folder without a Compose file', { 'a.txt': 'x' }, '', 'There is no Compose file in'],
    ['a missing path', {}, 'gone', 'does not exist'],
  ])('refuses %s', async (_, files, path, words) => {
    await expect(readStackFolder(join(folderWith(files), path), signal)).rejects.toMatchObject({
      code: 'input.invalid',
      message: expect.stringContaining(words),
    })
  })

  it('does not follow paths or symbolic links out of the folder', { tags: 'posix' }, async () => {
    const folder = folderWith({
      'in/compose.yaml': `services: { web: { image: x, env_file: ../.env } }
secrets: { s: { file: ./link } }
`,
      '.env': 'A=1\n',
      stolen: 'x',
    })
    symlinkSync(join(folder, 'stolen'), join(folder, 'in/link'))
    const source = await readStackFolder(join(folder, 'in'), signal)
    expect(paths(source)).toEqual(['compose.yaml'])
    expect(loadStack(source).problems).toMatchObject([
      {
        message: 'The file ../.env was not found.',
        hint: 'The file is outside the stack’s folder. Add it next to the stack file and update this path, or remove the entry from env_file.',
        place: { file: 'compose.yaml', line: 1 },
      },
      { message: 'The file ./link was not found.', place: { file: 'compose.yaml', line: 2 } },
    ])
  })

  it.each([
    ['a Compose file', 'compose.yaml', {}],
    ['an included file', 'more.yml', { 'compose.yaml': 'include: [more.yml]\n' }],
    ['its .env', '.env', { 'compose.yaml': 'services: {}\n' }],
  ])('rejects %s that links outside the folder', { tags: 'posix' }, async (_, name, files) => {
    const folder = folderWith(files)
    symlinkSync('/etc/hostname', join(folder, name))
    await expect(readStackFolder(folder, signal)).rejects.toThrow(`${name} points outside`)
  })

  it('rejects an oversized file', async () => {
    const folder = folderWith({
      'compose.yaml': 'configs: {c: {file: ./c}}\n',
      c: Buffer.alloc(6 * 1024 * 1024),
    })
    await expect(readStackFolder(folder, signal)).rejects.toThrow('c is larger than 5 MiB.')
  })
})

describe('importing a Git repository', () => {
  const git = (folder: string, ...words: string[]): string =>
    execFileSync(
      'git',
      ['-C', folder, '-c', 'user.name=t', '-c', 'user.email=t@t', '-c', 'init.defaultBranch=main', ...words],
      { encoding: 'utf8' },
    ).trim()
  const repository = (): string => {
    const folder = folderWith({ ...shop, 'deep/compose.yaml': 'services: {d: {image: x}}\n' })
    git(folder, 'init', '-q')
    git(folder, 'add', '.')
    git(folder, 'commit', '-qm', 'one')
    return folder
  }
  const clones = (): string[] => readdirSync(tmpdir()).filter((name) => name.startsWith('swarmdeck-git-'))
  const env = { PATH: process.env['PATH'], HOME: '/nonexistent' }
  const read = (url: string, ref = '', path = '') =>
    withClone({ url, ref, path }, { env }, signal, (at, root) => readStackFolder(at, signal, root))

  it('reads a branch, tag, commit or subfolder, and removes the clone', async () => {
    const before = clones()
    const folder = repository()
    const commit = git(folder, 'rev-parse', 'HEAD')
    git(folder, 'tag', 'v1')
    git(folder, 'checkout', '-qb', 'next')
    writeFileSync(join(folder, 'web.env'), 'A=2\n')
    git(folder, 'commit', '-qam', 'two')
    const envOf = async (ref: string) =>
      (await read(folder, ref)).files.find(({ path }) => path === 'web.env')?.text
    const refs = ['', 'v1', 'next', commit, commit.slice(0, 7)]
    expect(await Promise.all(refs.map(envOf))).toEqual(['A=2\n', 'A=1\n', 'A=2\n', 'A=1\n', 'A=1\n'])
    await expect(envOf('0000000')).rejects.toThrow('0000000')
    expect((await read(folder, 'v1', 'deep')).compose).toEqual(['compose.yaml'])
    expect(clones()).toEqual(before)
  })

  it('reports the same commit ID for a plain folder as long as its files are unchanged', async () => {
    const folder = folderWith({ 'compose.yaml': 'services: {a: {image: x}}\n', 'node_modules/big.js': '' })
    const readClone = () =>
      withClone({ url: folder, ref: '', path: '' }, { env }, signal, async (at, root) => ({
        names: readdirSync(at),
        ...(await getHeadCommit(root, { env }, signal)),
      }))
    const first = await readClone()
    expect(first.names.toSorted()).toEqual(['.git', 'compose.yaml'])
    expect((await readClone()).commit).toBe(first.commit)
    writeFileSync(join(folder, 'compose.yaml'), 'services: {a: {image: y}}\n')
    expect((await readClone()).commit).not.toBe(first.commit)
    expect(readdirSync(folder).toSorted()).toEqual(['compose.yaml', 'node_modules'])
    await expect(getLatestCommit({ url: folder, ref: '' }, { env }, signal)).rejects.toThrow(
      'is not a Git repository',
    )
  })

  it('finds the head of the default branch, a branch or an annotated tag without cloning', async () => {
    const folder = repository()
    const first = git(folder, 'rev-parse', 'HEAD')
    git(folder, 'tag', '-a', 'v1', '-m', 'one')
    git(folder, 'checkout', '-qb', 'next')
    git(folder, 'commit', '-q', '--allow-empty', '-m', 'two')
    const second = git(folder, 'rev-parse', 'HEAD')
    const headOf = (ref: string): Promise<string> => getLatestCommit({ url: folder, ref }, { env }, signal)
    expect(await Promise.all(['', 'next', 'v1'].map(headOf))).toEqual([second, second, first])
    await expect(headOf('gone')).rejects.toMatchObject({ code: 'git.failed', field: 'ref' })
    const history = await listRecentCommits({ url: folder, ref: 'next' }, { env }, signal)
    expect(history.map(({ commit, subject }) => [commit, subject])).toEqual([
      [second, 'two'],
      [first, 'one'],
    ])
    expect(await listRefs(folder, { env }, signal)).toMatchObject({
      head: 'next',
      branches: ['main', 'next'],
      tags: ['v1'],
    })
  })

  it('uses the credentials stored for the Git server', async () => {
    const commit = 'a'.repeat(40)
    const server = createServer(({ headers, url }, response) => {
      const isKnown = headers.authorization === `Basic ${Buffer.from('mia:token').toString('base64')}`
      if (!isKnown) response.writeHead(401, { 'WWW-Authenticate': 'Basic realm="git"' })
      response.end(isKnown ? (url?.endsWith('/HEAD') ? commit : `${commit}\trefs/heads/main\n`) : '')
    })
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
    const address = server.address()
    const origin = `http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}`
    const readWith = (login: string | null): Promise<string> =>
      getLatestCommit({ url: `${origin}/shop.git`, ref: 'main' }, { env, gitLogin: () => login }, signal)
    try {
      await expect(readWith(null)).rejects.toMatchObject({ code: 'git.loginNeeded', field: 'url' })
      await expect(readWith('mia:old')).rejects.toThrow('rejected the saved credentials')
      expect(await readWith('mia:token')).toBe(commit)
    } finally {
      server.close()
    }
  })

  describe('over SSH', { tags: 'linux' }, () => {
    /** Creates a home folder whose Git configuration runs `script` as ssh. */
    const home = (script: string): string => {
      const folder = folderWith({ ssh: `#!/bin/sh\n${script}\n` })
      chmodSync(join(folder, 'ssh'), 0o755)
      writeFileSync(
        join(folder, '.gitconfig'),
        `[core]\n\tsshCommand = ${join(folder, 'ssh')} -i deploy_key\n`,
      )
      return folder
    }
    const newest = (HOME: string, path = '/shop.git'): Promise<string> =>
      getLatestCommit({ url: `git@git.lab:${path}`, ref: '' }, { env: { ...env, HOME } }, signal)

    it('runs the configured SSH command in batch mode', async () => {
      const folder = repository()
      const argsFile = join(folder, 'asked')
      const ssh = home(`echo "$*" > ${argsFile}\nfor last; do :; done\neval "$last"`)
      expect(await newest(ssh, folder)).toBe(git(folder, 'rev-parse', 'HEAD'))
      expect(readFileSync(argsFile, 'utf8')).toMatch(/^-i deploy_key -o BatchMode=yes .*git@git.lab/)
    })

    it.each([
      [
        'Host key verification failed.',
        'Host key verification failed',
        'git ls-remote git@git.lab:/shop.git',
      ],
      [
        'Host key for [git.lab]:2222 has changed and you have requested strict checking.\nHost key verification failed.',
        'Host key verification failed',
        "ssh-keygen -R '[git.lab]:2222'",
      ],
      [
        'git@git.lab: Permission denied (publickey).',
        'git@git.lab: Permission denied (publickey)',
        'ssh-add',
      ],
      ['remote: ERROR: No such project.\nremote:', 'No such project', 'has read access to the repository'],
    ])('reports the SSH error with a hint: %s', async (stderr, message, hint) => {
      const result = newest(home(`cat >&2 <<'END'\n${stderr}\nEND\nexit 255`))
      await expect(result).rejects.toMatchObject({
        message: `git@git.lab:/shop.git could not be read: ${message}.`,
        hint: expect.stringContaining(hint),
      })
    })
  })

  it('cleans up after a failure, and keeps the URL’s password out of the error', async () => {
    const before = clones()
    await expect(read('/nowhere/at/all')).rejects.toMatchObject({
      code: 'git.failed',
      message: expect.stringContaining('does not exist'),
    })
    await expect(read(repository(), 'no-such-branch')).rejects.toMatchObject({
      code: 'git.failed',
      message: expect.stringMatching(/no-such-branch/),
    })
    await expect(read(repository(), '', '../..')).rejects.toMatchObject({ code: 'input.invalid' })
    const failure = await read('https://me:hunter2@127.0.0.1:1/x.git').catch((error: unknown) => error)
    expect(failure).toMatchObject({ code: 'git.failed' })
    expect(JSON.stringify(failure) + String(failure)).not.toContain('hunter2')
    expect(clones()).toEqual(before)
  })

  it.each([
    'ext::sh -c touch% /tmp/x',
    '--upload-pack=touch /tmp/x',
    'file:///etc',
    'relative/path',
    '-oProxyCommand=x:y',
    'ssh://-oProxyCommand=x/y',
    'git@-oProxyCommand=x:y',
  ])('refuses the address %s', async (url) => {
    await expect(read(url)).rejects.toMatchObject({ code: 'git.failed', field: 'url' })
  })

  it('rejects a branch name that looks like a command-line option', async () => {
    await expect(read('/x', '--upload-pack=x')).rejects.toMatchObject({ code: 'git.failed', field: 'ref' })
  })

  it('reports that Git is not installed', async () => {
    await expect(
      withClone({ url: '/x', ref: '', path: '' }, { env: { PATH: '/nowhere' } }, signal, async () => null),
    ).rejects.toMatchObject({ code: 'git.missing' })
  })

  it('lists the Compose files if the root has no default file', async () => {
    const folder = folderWith({
      'deploy/compose.yml': 'services: {a: {image: x}}\n',
      'deploy/values.yml': 'image: x\n',
      'compose.test.yaml': 'services: {b: {image: x}}\n',
      'other.yaml': 'services: {c: {image: x}}\n',
    })
    git(folder, 'init', '-q')
    git(folder, 'add', '.')
    git(folder, 'commit', '-qm', 'one')
    const choices = ['compose.test.yaml', 'other.yaml', 'deploy/compose.yml']
    await expect(read(folder)).rejects.toMatchObject({
      message: `There is no default Compose file at the root of the repository. Choose one of: ${choices.join(', ')}.`,
      details: { choices },
    })
  })

  it('does not follow a symbolic link out of the repository', { tags: 'posix' }, async () => {
    const folder = folderWith({ 'compose.yaml': 'secrets: {s: {file: link}}\n' })
    symlinkSync('/etc/passwd', join(folder, 'link'))
    git(folder, 'init', '-q')
    git(folder, 'add', '.')
    git(folder, 'commit', '-qm', 'one')
    expect(paths(await read(folder))).toEqual(['compose.yaml'])
  })
})

it.each(['./conf', '.\\conf'])(
  'reads the mount %s without the files of Finder and Explorer',
  async (source) => {
    const names = ['a.yml', '.DS_Store', '._a.yml', 'Thumbs.db', 'sub/desktop.ini']
    const folder = folderWith({
      'compose.yml': `services: { web: { volumes: ['${source}:/conf'] } }`,
      ...Object.fromEntries(names.map((name) => [`conf/${name}`, 'x'])),
    })
    const { files } = await readStackFolder(folder, signal)
    expect(files.map(({ path }) => path)).toEqual(['compose.yml', 'conf/a.yml'])
  },
)

import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { readProjectFiles } from './readProjectFiles.ts'

const { signal } = new AbortController()
const project = { folder: '/shop', files: ['/shop/compose.yaml'], envFiles: [] }

/** Only root can read a file named `private`. */
const hostWith = (files: Record<string, string>) =>
  fakeHost({
    run: (script, asRoot) => {
      const name = /^f=\/shop\/(.*)/.exec(script)?.[1] ?? ''
      if (files[name] === undefined) return { code: 3 }
      return name === 'private' && !asRoot ? { code: 1 } : { stdout: btoa(files[name]) }
    },
  })

it('reads env files but no mounted files, and uses root only if needed', async () => {
  const compose = 'services: { web: { env_file: [private, missing], volumes: ["./a.conf:/a.conf:ro"] } }'
  const host = hostWith({ 'compose.yaml': compose, private: 'A=1', prod: 'B=2', '.env': 'B=3', 'a.conf': '' })
  const { source, unread } = await readProjectFiles(host, { ...project, envFiles: ['prod'] }, signal)
  expect(Object.fromEntries(source.files.map(({ path, text }) => [path, text]))).toEqual({
    'compose.yaml': compose,
    '.env': 'B=2',
    private: 'A=1',
  })
  expect(unread).toEqual([])
  expect(host.ran.filter(({ asRoot }) => asRoot)).toHaveLength(1)
})

it.each([
  ['missing', hostWith({})],
  ['on a node without a shell', fakeHost({})],
])('reports a Compose file that is %s', async (_, host) => {
  expect(await readProjectFiles(host, project, signal)).toMatchObject({
    unread: project.files,
    source: { files: [{ text: '' }] },
  })
})

it('names the limit if a file is too large', async () => {
  const host = hostWith({ 'compose.yaml': 'configs: { a: { file: big } }', big: '#'.repeat(700 * 1024 + 1) })
  const { source, unread } = await readProjectFiles(host, project, signal)
  expect(unread).toEqual(['big (over the limit of 700 KiB)'])
  expect(source.files).toHaveLength(1)
})

it('does not mistake a lost connection for a missing file', async () => {
  const host = fakeHost({ run: () => Promise.reject(new AppError('link.lost', 'Disconnected.')) })
  await expect(readProjectFiles(host, project, signal)).rejects.toMatchObject({ code: 'link.lost' })
})

import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { expect, it, onTestFinished } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import type { Host } from '#core/hosts/host.ts'

const www = { Type: 'volume', Source: 'www', Target: '/www' }
const uploads = { Type: 'volume', Source: 'uploads', Target: '/www/uploads' }
const specOf = (Mounts: object[], Labels = {}) => ({
  Labels,
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: { ContainerSpec: { Image: 'web', Mounts } },
})

/** @param file in /www/uploads, or the status of the failed request for that folder */
async function check(file: string | number, mount: object = uploads, Labels = {}, current = [www]) {
  const [before, after] = [specOf(current), specOf([www, mount], Labels)]
  const Status = { State: 'running', ContainerStatus: { ContainerID: 'c1' } }
  const fake = await fakeEngine(async ({ path, query }) => {
    if (path === '/tasks')
      return { body: [{ ID: 't1', ServiceID: 's1', NodeID: 'n1', Status, Spec: before.TaskTemplate }] }
    if (typeof file === 'number') return errorResponse(file, 'failed')
    expect([path, query.get('path')]).toEqual(['/containers/c1/archive', '/www/uploads'])
    const archive = pack()
    archive.entry({ name: 'uploads/', type: 'directory' })
    archive.entry({ name: `uploads/${file}` }, 'content')
    archive.finalize()
    return { body: await buffer(archive) }
  })
  onTestFinished(() => fake.close())
  const project = { sources: {}, emptied: {}, orphans: [] }
  const { problems } = await checkProposal(
    { services: [{ id: 's1', name: 'web', before, after, restarts: true, project }] },
    {
      engine: fake.engine,
      state: sampleState({ nodes: [sampleNode({ id: 'n1', hostname: 'n1' })] }),
      nodeHost: async () => stub<Host>({ engine: async () => fake.engine }),
    },
  )
  return problems.flatMap(({ harm, message }) => (harm ? message : []))
}

it('refuses a new mount that hides a volume’s files, or may hide them', async () => {
  expect(await check('cat.jpg')).toEqual([
    'The new mount at /www/uploads would hide files in www, such as /www/uploads/cat.jpg.',
  ])
  expect(await check(500)).toEqual([expect.stringContaining('could not check')])
})

it.each<[string, Parameters<typeof check>]>([
  ['a missing folder', [404]],
  ['a placeholder', ['.gitignore']],
  ['the same folder', ['cat.jpg', { ...uploads, Source: 'www', VolumeOptions: { Subpath: 'uploads' } }]],
  ['disposable files', ['cat.jpg', uploads, { 'swarmdeck.data.disposable': '/www/uploads' }]],
  ['an existing mount', ['cat.jpg', uploads, {}, [www, uploads]]],
])('accepts %s', async (_, input) => {
  expect(await check(...input)).toEqual([])
})

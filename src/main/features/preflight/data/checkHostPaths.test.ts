import { expect, it, onTestFinished } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleState } from '#testing/state/samples.ts'
import { hostWithDisk } from '#testing/storage/hostPathFixture.ts'

const specOf = (...paths: string[]) => ({
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: {
    ContainerSpec: {
      Image: 'web:1',
      Mounts: paths.map((Source) => ({ Type: 'bind', Source, Target: '/docs' })),
    },
  },
})
const DEFAULTS = {
  folders: ['/other'],
  mayCreateFolders: false,
  isRunning: true,
  overSsh: true,
  before: specOf(),
}

it.each([
  ['a missing path', {}, ['plan.hostPathMissing']],
  ['a path that was created', { folders: ['/srv/docs'] }, []],
  ['a folder that the action creates', { mayCreateFolders: true }, []],
  ['a service that is down anyway', { isRunning: false }, []],
  ['a local socket, whose paths may not be Docker’s', { overSsh: false }, []],
  ['a path that the tasks already mount', { before: specOf('/srv/docs') }, []],
])('checks a new mount with %s', async (_, options, refusals) => {
  const { folders, mayCreateFolders, isRunning, overSsh, before } = { ...DEFAULTS, ...options }
  const task = { ServiceID: 'web', NodeID: 'n1', Spec: before.TaskTemplate, Status: { State: 'running' } }
  const fake = await fakeEngine(({ path }) => ({ body: isRunning && path === '/tasks' ? [task] : [] }))
  onTestFinished(fake.close)
  const { problems } = await checkProposal(
    {
      services: [{ id: 'web', name: 'web', before, after: specOf('/srv/docs'), restarts: true }],
      mayCreateFolders,
    },
    {
      engine: fake.engine,
      state: sampleState({ nodes: [sampleNode({ id: 'n1', hostname: 'node1' })] }),
      nodeHost: async () => ({ ...hostWithDisk({ folders }), ...(overSsh && { overSsh }) }),
    },
  )
  expect(problems.flatMap(({ code, harm }) => (harm ? code : []))).toEqual(refusals)
})

import { expect, it, onTestFinished } from 'vitest'
import { bodiesByPath, fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { sampleNode } from '../../../../testing/state/samples.ts'
import { stub } from '../../../../testing/stub.ts'
import { compareWithStack } from './compareWithStack.ts'
import type { InspectedContainer } from './inspectProject.ts'

const node = sampleNode({ id: 'n1', hostname: 'node1' })
const nodes = [node, sampleNode({ id: 'n2', hostname: 'node2' })]
const unchanged = {
  mount: {},
  plannedSource: 'blog_data',
  constraints: ['node.hostname==node1'],
  taggedImage: 'sha256:running',
  plannedEnv: ['MODE=live'],
  projects: ['blog'],
}

it.each<[string, Partial<typeof unchanged>, string[]]>([
  ['nothing differs', {}, []],
  ['the volume differs', { plannedSource: 'other_data' }, ['error plan.projectData']],
  ['a folder is left behind', { mount: { source: '/srv/blog' } }, ['error plan.projectData']],
  ['a read-only folder is left behind', { mount: { source: '/srv/blog', isWritable: false } }, []],
  ['an anonymous volume is a cache', { mount: { source: 'f00', isAnonymous: true, target: '/cache' } }, []],
  ['the service is not pinned', { constraints: [] }, ['error plan.projectData']],
  ['the tag has moved', { taggedImage: 'sha256:newer' }, ['error plan.projectImage']],
  ['a variable differs', { plannedEnv: ['MODE='] }, ['warning plan.projectDiffers']],
  ['another project shares the bridge', { projects: ['blog', 'proxy'] }, ['error plan.projectNetwork']],
  ['only another project uses the bridge', { projects: ['proxy'] }, []],
])('compares a project with its stack if %s', async (_, changes, expected) => {
  const { mount, plannedSource, constraints, taggedImage, plannedEnv, projects } = {
    ...unchanged,
    ...changes,
  }
  const fake = await fakeEngine(
    bodiesByPath({
      '/networks': [{ Name: 'front' }],
      '/images/web/json': { Id: taggedImage },
      '/containers/json': projects.map((name) => ({
        Id: name,
        Names: [`/${name}-web-1`],
        State: 'running',
        Labels: { 'com.docker.compose.project': name, 'com.docker.compose.oneoff': 'False' },
        NetworkSettings: { Networks: { front: {} } },
      })),
    }),
  )
  onTestFinished(() => fake.close())
  const container = stub<InspectedContainer>({
    id: 'blog',
    name: 'blog-web-1',
    service: 'web',
    imageId: 'sha256:running',
    env: unchanged.plannedEnv,
    ownEnv: unchanged.plannedEnv,
    ports: [],
    mounts: [{ source: 'blog_data', target: '/data', isWritable: true, isAnonymous: false, ...mount }],
  })
  const Mounts = [{ Type: 'volume', Source: plannedSource, Target: '/data' }]
  const TaskTemplate = {
    ContainerSpec: { Image: 'web', Env: plannedEnv, Mounts },
    Placement: { Constraints: constraints },
  }
  const findings = await compareWithStack(
    stub({ name: 'blog', containers: [container] }),
    [
      stub({
        key: 'web',
        name: 'blog_web',
        spec: { Name: 'blog_web', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate },
      }),
    ],
    { engine: fake.engine, node, nodes, signal: new AbortController().signal },
  )
  expect(findings.map(({ severity, code }) => `${severity} ${code}`)).toEqual(expected)
})

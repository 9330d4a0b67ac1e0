import { expect, test } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import type { ServiceContext } from '../services/servicePreviewContext.ts'
import { byId, nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'
import { previewReplacement } from './replaceTask.ts'

function createContext(service: Service, template: Record<string, unknown> = {}): ServiceContext {
  const Spec = rawSpec.parse({ Name: service.name, TaskTemplate: template, Mode: { Replicated: {} } })
  return {
    service,
    raw: { ID: service.id, Version: { Index: 1 }, Spec },
    tasks: [
      taskOf('web.1', 'node1', { containerId: 'c1'.repeat(32) }),
      taskOf('web.2', 'node2', { containerId: 'c2'.repeat(32) }),
    ],
    nodes: byId([nodeOf('node1'), nodeOf('node2')]),
    services: byId([service]),
    clusterTasks: [],
  }
}

test('previews the replacement with the service’s restart delay and grace period', () => {
  const web = createContext(serviceOf('web', { restart: 'any' }), {
    RestartPolicy: { Delay: 2e9 },
    ContainerSpec: { StopGracePeriod: 30e9 },
  })
  const { commands, consequences } = previewReplacement(web, 'web.2')
  expect(commands).toEqual(['# on node2', 'docker stop c2c2c2c2c2c2'])
  expect(consequences.map(({ text }) => text)).toEqual([
    'web.2 will be stopped on node2.',
    'Swarm will start a new task after 2 s.',
    '1 other task will keep running.',
    'Files written inside the task’s container will be lost. Volumes will be kept.',
  ])
  expect(consequences[0]?.detail).toContain('30 s')
})

test('kills the container if the restart condition is on-failure, and refuses if it is none', () => {
  const onFailure = createContext(serviceOf('web', { restart: 'on-failure' }))
  expect(previewReplacement(onFailure, 'web.1').commands?.[1]).toBe('docker kill c1c1c1c1c1c1')
  const never = createContext(serviceOf('web', { restart: 'none' }))
  expect(() => previewReplacement(never, 'web.1')).toThrow('would not start a new task')
})

test('warns about a read-only volume, which does not keep the task on its node', () => {
  const data = { written: [], localVolumes: ['db'], hostPaths: [] }
  const { consequences } = previewReplacement(
    createContext(serviceOf('web', { restart: 'any', data })),
    'web.1',
  )
  expect(consequences).toContainEqual(
    expect.objectContaining({ tone: 'warn', text: 'The task’s data exists only on node1.' }),
  )
})

import { expect, it } from 'vitest'
import { sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { listWrittenFolders } from './writtenFolders.ts'

const data = { written: ['/data'], hostPaths: ['/data'], localVolumes: [], readOnlyPaths: ['/media'] }
const { services, tasks } = sampleState({
  services: [sampleService({ id: 'web', data })],
  tasks: [sampleTask({ serviceId: 'web', nodeId: 'n1' })],
})

it('lists the folders that a node’s tasks write to', () => {
  expect(listWrittenFolders(services, tasks, undefined)).toEqual(new Map([['n1', new Set(['/data'])]]))
})

it('follows links, and keeps the folder of a service without tasks', () => {
  const info = (realPath: string) => ({ kind: 'folder', fileSystem: 'ext4', realPath }) as const
  const paths = new Map([
    ['/data', info('/mnt/block')],
    ['/media', info('/media')],
  ])
  const facts = { hostPaths: new Map([['n2', paths]]), moves: [] }
  expect(listWrittenFolders(services, new Map(), facts)).toEqual(new Map([['n2', new Set(['/mnt/block'])]]))
})

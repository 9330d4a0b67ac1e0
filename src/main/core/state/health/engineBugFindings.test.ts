import { expect, test } from 'vitest'
import { sampleNetwork } from '#testing/shared/samples.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { engineBugFindings } from './engineBugFindings.ts'

function findBugs(versions: readonly string[], { encrypted = false, taskNodes = 2, error = '' }) {
  const nodes = versions.map((engineVersion, index) => sampleNode({ id: `n${index}`, engineVersion }))
  const failure = error === '' ? {} : ({ state: 'rejected', desiredState: 'shutdown', error } as const)
  const state = sampleState({
    nodes,
    networks: [sampleNetwork({ id: 'net', driver: 'overlay', encrypted })],
    services: [sampleService({ networks: ['net'] })],
    tasks: nodes.slice(0, taskNodes).map(({ id }) => sampleTask({ id, nodeId: id, ...failure })),
  })
  return engineBugFindings(state).map(({ severity, subject }) => `${severity} ${subject}`)
}

test.each([
  [['28.5.2+dfsg1', '29.10.0'], { encrypted: true }, []],
  [['28.2.2', '28.5.2'], { encrypted: true }, ['critical overlayEncryption']],
  [['28.2.2', '28.5.2'], {}, []],
  [['28.2.2', '28.5.2'], { encrypted: true, taskNodes: 1 }, []],
  [['28.2.2', '25.0.14'], { encrypted: true }, []],
  [['28.2.2', 'dev'], { encrypted: true }, []],
  [['29.2.0', '29.2.1'], { encrypted: true }, ['critical overlayEncryption', 'ongoing lostServiceNames']],
  [['29.8.0', '29.8.0'], {}, []],
  [['29.6.2', '29.6.2'], { taskNodes: 1 }, []],
  [['29.6.2'], { error: 'unauthorized: authentication required' }, ['ongoing ignoredLocalImage']],
  [['29.7.0'], { error: 'unauthorized: authentication required' }, []],
])('Docker %j with %j has the bugs %j', (versions, options, expected) => {
  expect(findBugs(versions, options)).toEqual(expected)
})

import { expect, it } from 'vitest'
import packageJson from '../../../../package.json' with { type: 'json' }
import { isNodeSupported, MIN_NODE_VERSION, NODE_VERSION } from './nodeVersions.ts'

it('accepts the versions that package.json names, including the pinned one', () => {
  expect(packageJson.engines.node).toBe(`>=${MIN_NODE_VERSION}`)
  expect(['8.17.0', '25.9.0', '26.0.0', NODE_VERSION].filter(isNodeSupported)).toEqual([
    '26.0.0',
    NODE_VERSION,
  ])
})

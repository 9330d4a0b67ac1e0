import { expect, test } from 'vitest'
import { revokeServers } from './revokeServers.ts'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'

test('revokes a removed server, unless it has rejoined with another of its addresses', async () => {
  const scripts: string[] = []
  const host = fakeHost({
    run: (script, isRoot) => {
      if (isRoot) scripts.push(script)
      return { stdout: '4789\n10.0.0.1,192.0.2.1\n10.0.0.2,192.0.2.2\n' }
    },
  })
  const rejoined = {
    id: 'new',
    hostname: 'node1',
    state: 'ready',
    address: '192.0.2.1',
    manager: null,
  } as const
  expect(await revokeServers(['10.0.0.1', '10.0.0.2'], [rejoined], async () => host)).toEqual({
    failures: [],
    warning: '',
  })
  expect(scripts.filter((script) => script.includes(' revoke '))).toEqual([
    expect.stringMatching(/ revoke 10.0.0.2,192.0.2.2$/),
  ])
})

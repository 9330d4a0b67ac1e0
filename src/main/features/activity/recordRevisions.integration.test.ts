import { isDeepStrictEqual } from 'node:util'
import { expect, test } from 'vitest'
import type { Access } from '#shared/access/access.ts'
import { toStackResources } from '#shared/access/stackScope.ts'
import { startSharedSwarm } from '#testing/stacks/sharedSwarm.ts'
import { testStack } from '#testing/stacks/testStack.ts'

const text = 'services:\n  web:\n    image: nginx:1.27\n    deploy: { replicas: 0 }\n'
const source = { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] }

const blogOnly: Access = {
  id: 'token',
  role: 'viewer',
  clusters: null,
  stacks: {
    names: new Set(['blog']),
    check: async () => {},
    has: (_, resources) => isDeepStrictEqual(resources, toStackResources('stack', 'blog')),
  },
  find: () => ({}),
  checkSource: () => {},
}

test('names the authors of live and missed deploys, reads no other stack, and respects a token’s stacks', async () => {
  const swarm = await startSharedSwarm()
  const bob = await swarm.connect('bob')
  const deploy = (stack: string) => testStack(bob.app, bob.connectionId, stack).deploy(source, 'never')
  await deploy('unchanged')
  const { app, connectionId } = await swarm.connect('anna')
  const { cluster, connections } = app.handlers
  const list = async (access?: Access) => {
    const caller = { ...app.context.caller, ...(access && { access }) }
    return (await cluster.events({ connectionId, limit: 100 }, { ...app.context, caller }))
      .filter(({ action }) => action === 'revision')
      .map((each) => `${each.actorName} ${each.text} by ${each.attributes['author']?.split('@')[0]}`)
  }
  const [shop, blog] = ['shop', 'blog'].map((stack) => `${stack} revision 1 deployed by bob`)
  await list()
  await deploy('shop')
  await expect.poll(() => list(), { timeout: 5000 }).toEqual([shop])

  await connections.disconnect({ id: connectionId }, app.context)
  await deploy('blog')
  // Waits until the outcome is in the swarm.
  await testStack(bob.app, bob.connectionId, 'blog').revisions()
  await connections.connect({ id: connectionId }, app.context)
  await expect.poll(() => list(), { timeout: 5000 }).toEqual([shop, blog])
  expect(await list(blogOnly)).toEqual([blog])
}, 30_000)

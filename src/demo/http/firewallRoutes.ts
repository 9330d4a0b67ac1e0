// Simulates the firewall script that restricts access to a node's swarm ports. Real Docker has no such route.
import type { Route } from './router.ts'

export const firewallRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/demo/firewall',
    handle: ({ simulation: { cluster }, localNode, query }) => {
      const id = localNode?.ID ?? ''
      const [command, ...args] = (query.get('command') ?? '').split(' ')
      let { saved, active } = cluster.allowLists.get(id) ?? { saved: null, active: null }
      if (command === 'try') active = args.slice(3)
      if (command === 'keep') saved = active
      if (command === 'undo') active = saved
      if (command === 'allow') active = saved = saved && [...new Set([...saved, ...args])]
      if (command === 'revoke') active = saved = saved?.filter((line) => !args.includes(line)) ?? null
      if (command === 'remove') active = saved = null
      cluster.allowLists.set(id, { saved, active })
      return { json: { lines: active } }
    },
  },
]

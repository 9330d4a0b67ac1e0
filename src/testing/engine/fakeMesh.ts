// Simulates the scripts of the routing mesh test for `FakeMachines`.
import type { LxcMode } from '#core/hosts/lxcCheck.ts'
import { meshHostScript } from '../../main/features/nodes/network/overlay/meshHost.ts'

export const VIRTUAL_IP = '10.1.0.200'

/** An empty object is a server whose load balancers work. */
export interface FakeMesh {
  readonly lxc?: LxcMode
  readonly isIpvsUnloaded?: boolean
  readonly isForwardingOff?: boolean
  readonly isIngressBroken?: boolean
  /** A firewall drops a container's requests to the published port. */
  readonly blocksContainers?: boolean
  readonly lacksBash?: boolean
  /** Set it on the manager that the test uses. */
  readonly lacksIngress?: boolean
}

interface Machine {
  readonly mesh?: FakeMesh
}

/** Returns null for other scripts. */
export function simulateMeshHost({ mesh }: Machine, script: string): string | null {
  if (script === meshHostScript) return mesh === undefined ? 'ipvs:no\n' : `lxc ${mesh.lxc ?? ''}\n`
  if (!script.includes('/small.html')) return null
  return mesh?.lacksBash ? '' : mesh?.isIngressBroken ? 'fails\n' : 'works\n'
}

export function simulateMeshProbe({ mesh = { isIpvsUnloaded: true } }: Machine, script: string): string {
  const forwards = !mesh.isIpvsUnloaded && !mesh.isForwardingOff && mesh.lxc !== 'unprivileged'
  const publishes = forwards && !mesh.isIngressBroken && !mesh.blocksContainers
  const port = /^try \$node:(\d+) &$/m.exec(script)?.[1]
  return [
    `overlay ${VIRTUAL_IP} ${forwards ? 'whole' : 'nothing'}`,
    port === undefined ? '' : `overlay 172.18.0.1:${port} ${publishes ? 'whole' : 'nothing'}`,
    mesh.isIpvsUnloaded ? '' : 'ipvs yes',
    `forwarding ${mesh.isForwardingOff ? 0 : 1}`,
  ].join('\n')
}

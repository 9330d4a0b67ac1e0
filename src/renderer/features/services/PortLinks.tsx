// Lists published ports. Ports that a browser can open are rendered as links to a node.
import { Anchor } from '@mantine/core'
import { Fragment } from 'react'
import type { PublishedPort, Service } from '#shared/model/swarm/service.ts'
import { publishedPortUrl } from '#shared/network/publishedPortUrl.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { openForwardPortDialog } from '../portForwarding/ForwardPortDialog.tsx'
import { describePort } from './serviceHelpers.ts'
import { isDatabasePort } from '#shared/databases/databasePorts.ts'

export interface PortLinksProps {
  readonly services: readonly Pick<Service, 'id' | 'name' | 'ports' | 'image' | 'labels'>[]
  /** Returns the service label to show before each port. Used if the ports belong to several services. */
  readonly nameOf?: (service: Pick<Service, 'name'>) => string
}

const MAX_PORTS = 6

export function PortLinks({ services, nameOf }: PortLinksProps) {
  const { connection, nodes, tasksByService } = useCluster()
  const canForwardPort = useDisabledReason() === null && connection.endpoint.kind === 'ssh'
  const ports = services.flatMap((service) => {
    const running = (tasksByService.get(service.id) ?? []).filter(({ phase }) => phase === 'running')
    const runningNodeIds = new Set(running.flatMap(({ nodeId }) => nodeId ?? []))
    // The demo's addresses are fictional, so they get no links.
    const getAddress = (port: PublishedPort) =>
      connection.demo || isDatabasePort(service, port.target)
        ? null
        : publishedPortUrl(port, nodes, runningNodeIds)
    return service.ports.map((port) => ({ service, running, port, link: getAddress(port) }))
  })
  return (
    <span>
      {ports.slice(0, MAX_PORTS).map(({ service, running, port, link }, index) => (
        <Fragment key={`${service.id} ${port.published}/${port.protocol}/${port.target}`}>
          {index > 0 && ' · '}
          {nameOf !== undefined && `${nameOf(service)} `}
          {link === null ? (
            `${describePort(port)}${isDatabasePort(service, port.target) ? ' (exposes the database)' : ''}`
          ) : (
            <>
              <a href={link.url} target="_blank" rel="noreferrer" title={`Open ${link.url}`}>
                {link.url.includes('//localhost:') ? 'localhost' : link.node}:{port.published}
              </a>{' '}
              to {port.target}/{port.protocol}, {port.mode}
              {canForwardPort && !link.isReachable && running.length > 0 && (
                <>
                  {', '}
                  <Anchor
                    component="button"
                    type="button"
                    inherit
                    aria-label={`Open through SSH: port ${port.target} of ${service.name}`}
                    onClick={() =>
                      openForwardPortDialog({
                        connectionId: connection.id,
                        service,
                        tasks: running,
                        target: port.target,
                      })
                    }
                  >
                    open through SSH…
                  </Anchor>
                </>
              )}
            </>
          )}
        </Fragment>
      ))}
      {ports.length > MAX_PORTS && ` and ${ports.length - MAX_PORTS} more`}
    </span>
  )
}

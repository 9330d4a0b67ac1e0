// The form section that selects which node builds a new app's image and how the other nodes get that image.
import { Autocomplete, Radio, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { findRegistryStore } from '#shared/apps/swarmRegistry.ts'
import { isNodeDisconnected } from '#shared/swarm/capabilities.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster, useHasServers } from '#api/clusterHooks.ts'
import { useMetrics } from '#api/useMetrics.ts'
import { registriesQuery } from '#api/queries.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import { formatList, formatPlural } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { ConnectMissingNodesButton } from '../../nodeConnections/ConnectNodesButton.tsx'
import classes from './NewApp.module.css'
import type { Edits } from './newAppForm.ts'

export interface ImageDistributionPanelProps {
  readonly edits: Edits
  readonly errors: FieldErrors
  readonly onChange: (changes: Partial<Edits>) => void
}

export function ImageDistributionPanel({ edits, errors, onChange }: ImageDistributionPanelProps) {
  const { connection, nodes, services } = useCluster()
  const { missing } = useMetrics()
  const { registry = null, buildOn = '' } = edits
  const readyNodes = nodes.filter(({ state, availability }) => state === 'ready' && availability === 'active')
  const disconnectedNodes = readyNodes.filter(({ id }) => isNodeDisconnected(missing.get(id)))
  const savedCredentials = useQuery(registriesQuery(useClient())).data
  const servers = [...new Set(savedCredentials?.map(({ server }) => server))].filter(
    (server) => server !== '',
  )
  const hasSwarmRegistry = findRegistryStore(services) !== undefined
  const server = registry?.split('/')[0] ?? ''
  if (!useHasServers()) return null
  return (
    <Panel title="How the image reaches the nodes">
      <div className={classes.fields}>
        <Radio.Group
          value={registry === null ? 'ssh' : 'registry'}
          onChange={(method) => onChange({ registry: method === 'ssh' ? null : (servers[0] ?? '') })}
          aria-label="How the image reaches the nodes"
        >
          <div className={classes.fields}>
            <Radio
              value="ssh"
              label={hasSwarmRegistry ? 'Through the swarm’s registry' : 'Copied straight to the nodes'}
              description={
                hasSwarmRegistry
                  ? 'New nodes can pull the image even when Swarmdeck is not running.'
                  : `Over SSH, to ${formatPlural(readyNodes.length - disconnectedNodes.length, 'node')}. No registry is needed.`
              }
            />
            <Radio
              value="registry"
              label={hasSwarmRegistry ? 'Through another registry' : 'Through a registry'}
              description="Nodes that join the swarm later can also pull the image."
            />
          </div>
        </Radio.Group>
        {registry === null && !hasSwarmRegistry && disconnectedNodes.length > 0 && (
          <div className={classes.checks}>
            <StatusLabel status="warn">
              Swarmdeck is not connected to{' '}
              {disconnectedNodes.length > 3
                ? `${disconnectedNodes.length} nodes`
                : formatList(disconnectedNodes.map(({ hostname }) => hostname))}
            </StatusLabel>
            <p className={classes.faint}>
              Disconnected nodes will not receive the image and cannot run the app.
            </p>
            <div>
              <ConnectMissingNodesButton connectionId={connection.id} size="xs" />
            </div>
          </div>
        )}
        {registry !== null && (
          <div>
            <Autocomplete
              label="Registry"
              placeholder="registry.example.com/shop"
              data={servers}
              value={registry}
              onChange={(next) => onChange({ registry: next.trim() })}
              error={errors['registry']}
              classNames={{ input: classes.mono ?? '' }}
              spellCheck={false}
            />
            {server !== '' && savedCredentials !== undefined && (
              <p className={classes.faint}>
                {servers.includes(server) ? (
                  `The image will be pushed with the credentials saved for ${server}.`
                ) : (
                  <>
                    No credentials are saved for {server}. <Link to={address.settings}>Log in…</Link>
                  </>
                )}
              </p>
            )}
          </div>
        )}
        <Select
          label="Build node"
          data={[
            { value: '', label: 'Least loaded node' },
            ...readyNodes.map(({ id, hostname }) => ({ value: id, label: hostname })),
          ]}
          value={buildOn}
          onChange={(node) => onChange({ buildOn: node ?? '' })}
          error={errors['buildOn']}
          allowDeselect={false}
        />
      </div>
    </Panel>
  )
}

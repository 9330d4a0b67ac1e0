// Shows the infrastructure that all apps share: Traefik, registries, build nodes and commit polling.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useMemo } from 'react'
import { Link } from 'react-router'
import type { ActionInput } from '#shared/actions/index.ts'
import type { App, AppCommits } from '#shared/model/apps/app.ts'
import { hasOutdatedArgs, isTraefik, readProxySettings } from '#shared/network/proxyService.ts'
import {
  isInSwarmRegistry,
  registryStack,
  relayService,
  findRegistryStore,
} from '#shared/apps/swarmRegistry.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster, useHasServers } from '#api/clusterHooks.ts'
import { serviceInspectQuery } from '#api/queries.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { formatList, formatPlural, imageParts } from '#ui/format.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { serviceStatus, type Status } from '#ui/status/status.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { serviceSpecRecord } from '#api/serviceSpecSchema.ts'
import { StorageNodeSelect, type NodeChoice, useNodeChoices } from '../storage/StorageNodeSelect.tsx'
import classes from './AppsPage.module.css'
import { openProxyDialog } from './ReverseProxyDialog.tsx'

export interface InfrastructurePanelProps {
  readonly apps: readonly App[]
  readonly commits: readonly AppCommits[]
}

export function InfrastructurePanel({ apps, commits }: InfrastructurePanelProps) {
  const { nodes } = useCluster()
  const registries = [...new Set(apps.map(({ registry }) => registry))].filter((each) => each !== '')
  const buildHostnames = [...new Set(apps.map(({ buildOn }) => buildOn))].flatMap(
    (id) => nodes.find((node) => node.id === id)?.hostname ?? [],
  )
  const failingApps = commits.flatMap(({ app, problem }) => (problem === null ? [] : app))
  return (
    <Panel title="App infrastructure" flush>
      <ul className={classes.list} aria-label="App infrastructure">
        <ProxyItem />
        <OutdatedOptionsItem />
        <RegistryItem apps={apps.filter(({ registry }) => registry === '')} />
        {registries.length > 0 && (
          <Item
            status="ok"
            name={formatList(registries)}
            detail={`${formatPlural(apps.filter(({ registry }) => registry !== '').length, 'app')} pushed to external registries`}
          />
        )}
        <Item
          status="ok"
          name={
            buildHostnames.length === 0 ? 'Any node can build' : `Builds run on ${formatList(buildHostnames)}`
          }
          detail={
            buildHostnames.length === 0
              ? 'builds use the node with the build cache if possible, otherwise the least loaded node'
              : 'other apps are built on the least loaded node'
          }
        />
        {failingApps.length === 0 ? (
          <Item
            status="ok"
            name="Repositories are checked for new commits every minute"
            detail="while Swarmdeck is running (desktop app or server)"
          />
        ) : (
          <Item
            status="warn"
            name="Commits could not be checked or deployed"
            detail={`for ${formatList(failingApps, 4)}`}
          />
        )}
      </ul>
    </Panel>
  )
}

interface ItemProps {
  readonly status: Status
  readonly name: ReactNode
  readonly detail: string
  readonly action?: ReactNode
}

export const Item = ({ status, name, detail, action }: ItemProps) => (
  <li>
    <StatusGlyph status={status} size={14} />
    <div>
      <b>{name}</b>
      <div className={classes.second}>{detail}</div>
    </div>
    {action}
  </li>
)

export function ProxyItem() {
  const { connection, services, nodes, tasksByService } = useCluster()
  const blocked = useDisabledReason()
  const traefik = services.find(({ image }) => isTraefik(image))
  const settings = traefik === undefined ? null : readProxySettings(traefik.labels)
  const managers = nodes.filter(({ role }) => role === 'manager').map(({ hostname }) => hostname)
  const renderDialogButton = (label: string) => (
    <DisabledReason reason={blocked}>
      <Button size="xs" variant="default" onClick={() => openProxyDialog(connection.id, managers, settings)}>
        {label}
      </Button>
    </DisabledReason>
  )
  if (traefik === undefined)
    return (
      <Item
        status="idle"
        name="Traefik is not set up"
        detail="Traefik is a reverse proxy that provides domains and HTTPS for apps"
        action={renderDialogButton('Set up Traefik…')}
      />
    )
  const runningTasks = (tasksByService.get(traefik.id) ?? []).filter(({ phase }) => phase === 'running')
  const hostnames = [...new Set(runningTasks.map(({ nodeId }) => nodeId))].flatMap(
    (id) => nodes.find((node) => node.id === id)?.hostname ?? [],
  )
  const { status } = serviceStatus(traefik)
  return (
    <Item
      status={status}
      name={
        <Link to={address.service(connection.id, traefik.name)}>
          {traefik.name} {imageParts(traefik.image).tag}
        </Link>
      }
      detail={hostnames.length === 0 ? 'not running' : `accepts requests on ${formatList(hostnames, 4)}`}
      action={settings === null ? undefined : renderDialogButton('Settings…')}
    />
  )
}

/** @param choices the nodes that can store the registry's images, with the most free disk space first */
const openRegistryDialog = (connectionId: string, choices: readonly NodeChoice[]): void =>
  openDialog(
    'Set up a registry',
    (control) => <RegistryDialog connectionId={connectionId} choices={choices} control={control} />,
    560,
  )

interface RegistryDialogProps {
  readonly connectionId: string
  readonly choices: readonly NodeChoice[]
  readonly control: DialogControl
}

function RegistryDialog({ connectionId, choices, control }: RegistryDialogProps) {
  const form = useFormState({ initial: { node: choices[0]?.hostname ?? '' } })
  const { node } = form.values
  const actions = useMemo<readonly [ActionInput]>(() => [{ kind: 'app.registry', node }], [node])
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onClose={control.close}
      confirm="Set up registry"
      isReady={node !== ''}
    >
      <StorageNodeSelect label="Storage node" choices={choices} {...form.field('node')} />
    </ActionForm>
  )
}

/** @param apps the apps that do not use an external registry */
function RegistryItem({ apps }: Pick<InfrastructurePanelProps, 'apps'>) {
  const { connection, services, nodes, tasksByService } = useCluster()
  const blocked = useDisabledReason()
  const choices = useNodeChoices('any')
  const registryService = findRegistryStore(services)
  const hasServers = useHasServers()
  if (registryService === undefined)
    return (
      hasServers && (
        <Item
          status="idle"
          name="The swarm has no registry"
          detail="Images are copied to the nodes over SSH, but only while Swarmdeck is running"
          action={
            <DisabledReason reason={blocked}>
              <Button size="xs" variant="default" onClick={() => openRegistryDialog(connection.id, choices)}>
                Set up registry…
              </Button>
            </DisabledReason>
          }
        />
      )
    )
  const task = tasksByService.get(registryService.id)?.find(({ phase }) => phase === 'running')
  const node = nodes.find(({ id }) => id === task?.nodeId)
  const relay = services.find(({ name }) => name === relayService)
  const { status } = serviceStatus(registryService)
  const unmigratedAppCount = apps.filter(({ current }) => !isInSwarmRegistry(current)).length
  return (
    <Item
      status={status === 'ok' && relay !== undefined ? serviceStatus(relay).status : status}
      name={<Link to={address.stack(connection.id, registryStack)}>The swarm’s registry</Link>}
      detail={
        node === undefined
          ? 'not running: new versions are copied over SSH'
          : `on ${node.hostname}; ${unmigratedAppCount === 0 ? 'new nodes pull images from this registry' : `${formatPlural(unmigratedAppCount, 'app')} will move to this registry on the next deploy`}`
      }
    />
  )
}

/** Offers to update Traefik's command-line options if they were set by an older Swarmdeck release. */
function OutdatedOptionsItem() {
  const { connection, services } = useCluster()
  const traefik = services.find(({ labels }) => readProxySettings(labels) !== null)
  const settings = traefik === undefined ? null : readProxySettings(traefik.labels)
  const { data } = useQuery({
    ...serviceInspectQuery(useClient(), connection.id, traefik?.id ?? ''),
    enabled: traefik !== undefined,
  })
  if (settings === null || data === undefined) return null
  const args = serviceSpecRecord.parse(data).Spec?.TaskTemplate?.ContainerSpec?.Args ?? []
  if (!hasOutdatedArgs(args, settings)) return null
  return (
    <Item
      status="warn"
      name="Traefik’s options are out of date"
      detail="Requests can fail during a deploy or a long upload"
      action={
        <ActionButton size="xs" action={{ kind: 'app.proxy', ...settings }}>
          Update options…
        </ActionButton>
      }
    />
  )
}

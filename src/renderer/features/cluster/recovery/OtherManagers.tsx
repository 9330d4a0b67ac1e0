// If the manager that Swarmdeck connects to is not responding, offers the swarm's other known managers.
import { Button, Popover } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { Connection } from '#shared/model/connection.ts'
import type { ManagerDiagnosis } from '#shared/model/swarm/swarm.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { knownManagersQuery } from '#api/queries.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { ConnectToManagerButton } from './ManagerList.tsx'
import { findSavedConnection } from './managerConnection.ts'
import classes from './Recovery.module.css'
import { UnlockButton } from './UnlockButton.tsx'

interface OtherManagersProps {
  readonly connection: Connection
}
type KnownManager = Pick<ManagerDiagnosis, 'nodeId' | 'name' | 'address'>

/** Lists the other managers in a panel. Renders nothing if no other manager is known. */
export function OtherManagers({ connection }: OtherManagersProps) {
  const managers = useOtherManagers(connection)
  if (managers.length === 0) return null
  return (
    <Panel
      title="Other managers of this swarm"
      count={managers.length}
      action={<UnlockOthersButton connection={connection} />}
      flush
    >
      <List connection={connection} managers={managers} />
    </Panel>
  )
}

/** Lists the other managers in a popover, for use in banners. */
export function OtherManagersButton({ connection }: OtherManagersProps) {
  const managers = useOtherManagers(connection)
  if (managers.length === 0) return null
  return (
    <Popover position="bottom-end" trapFocus>
      <Popover.Target>
        <Button size="xs" variant="default">
          Other managers
        </Button>
      </Popover.Target>
      <Popover.Dropdown p={0} aria-label="Other managers">
        <List connection={connection} managers={managers} />
      </Popover.Dropdown>
    </Popover>
  )
}

/** Renders nothing unless a failover found a locked manager. */
export function UnlockOthersButton({ connection }: OtherManagersProps) {
  const isAnyLocked = useClusterSelect(
    ({ link }) =>
      'others' in link && link.others?.some(({ error }) => error.code === 'swarm.locked') === true,
  )
  return isAnyLocked ? <UnlockButton connectionId={connection.id} /> : null
}

function useOtherManagers(connection: Connection): readonly KnownManager[] {
  const client = useClient()
  const { data = [] } = useQuery({
    ...knownManagersQuery(client, connection.id),
    enabled: !connection.demo,
  })
  return data.filter(({ address }) => address !== '' && findSavedConnection([connection], address) === null)
}

function List({ connection, managers }: OtherManagersProps & { readonly managers: readonly KnownManager[] }) {
  return (
    <ul className={classes.others} aria-label="Other managers">
      {managers.map((manager) => (
        <li key={manager.nodeId}>
          <span className={classes.managerName}>
            <b>{manager.name}</b>
            <code>{manager.address}</code>
          </span>
          <ConnectToManagerButton connection={connection} manager={manager} />
        </li>
      ))}
    </ul>
  )
}

// Lists the managers with the status that each one reported, and a button to connect to each.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { Connection } from '#shared/model/connection.ts'
import type { ManagerDiagnosis } from '#shared/model/swarm/swarm.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useConnectionDialogs } from '../../connections/connectionDialogsContext.ts'
import { suggestManagerConnection, findSavedConnection } from './managerConnection.ts'
import { getManagerStatus } from './managerStatus.ts'
import classes from './Recovery.module.css'

export interface ManagerListProps {
  readonly connection: Connection
  readonly managers: readonly ManagerDiagnosis[]
}

export function ManagerList({ connection, managers }: ManagerListProps) {
  return (
    <ul className={classes.managers} aria-label="Managers">
      {managers.map((manager) => {
        const { status, word } = getManagerStatus(manager.state)
        return (
          <li key={`${manager.nodeId}${manager.address}`} className={classes.manager}>
            <span className={classes.managerName}>
              {manager.name !== '' && <b>{manager.name}</b>}
              <code>{manager.address}</code>
            </span>
            <StatusLabel status={status}>{word}</StatusLabel>
            <span className={classes.detail}>{manager.detail}</span>
            {manager.state === 'connected' ? (
              <span />
            ) : (
              <ConnectToManagerButton connection={connection} manager={manager} />
            )}
          </li>
        )
      })}
    </ul>
  )
}

/**
 * Opens the saved connection to a manager. If none is saved, offers to change the current connection to the
 * manager's address. Adding a second connection instead would list the swarm twice.
 */
export function ConnectToManagerButton({
  connection,
  manager,
}: {
  readonly connection: Connection
  readonly manager: Pick<ManagerDiagnosis, 'name' | 'address'>
}) {
  const dialogs = useConnectionDialogs()
  const client = useClient()
  const { list } = useConnections()
  const others = (list ?? []).map((each) => each.connection).filter((each) => each.id !== connection.id)
  const saved = findSavedConnection(others, manager.address)
  const name = manager.name === '' ? manager.address : manager.name
  const isSelf = findSavedConnection([connection], manager.address) !== null
  const openForm = async () => {
    // The form also works without the SSH config's jump hosts, which only admins may read.
    const jump = await client.connections.jumpHosts({ id: connection.id }).catch(() => [])
    dialogs.edit(connection, suggestManagerConnection(connection, manager, jump))
  }
  if (connection.demo || isSelf) return <span />
  return saved === null ? (
    <Button size="xs" variant="default" onClick={() => void openForm()}>
      Connect to {name}…
    </Button>
  ) : (
    <Button size="xs" variant="default" component={Link} to={address.overview(saved.id)}>
      Open {saved.name}
    </Button>
  )
}

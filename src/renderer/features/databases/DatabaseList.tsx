// Lists databases with their status, version, node, connection, backups and actions.
import { ActionIcon, Anchor, Button, Menu } from '@mantine/core'
import { IconDots } from '@tabler/icons-react'
import { Link } from 'react-router'
import { VIEWER_MASK } from '#shared/access/maskForViewer.ts'
import { isApp } from '#shared/apps/appStateLabels.ts'
import { engines, formatMajorVersion, versionOf } from '#shared/databases/databaseEngines.ts'
import {
  connectionVariables,
  findPinnedNode,
  sharesNetwork,
  variableNames,
  type AppDatabase,
} from '#shared/databases/databaseStateLabels.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster, useConnectionId, useOperations, useTasksOfService } from '#api/clusterHooks.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { serviceStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import { useStacksBlock } from '#api/useStackScope.ts'
import { useOpenTerminal } from '../terminals/useTerminals.ts'
import { openAttach } from './AttachDatabaseDialog.tsx'
import { BackupSuggestion, LastBackup, useDatabaseBackups, type DatabaseBackups } from './DatabaseBackups.tsx'
import classes from './Databases.module.css'
import { openUpgrade } from './UpgradeDialog.tsx'
import { openRemoveDatabase } from './RemoveDatabaseDialog.tsx'
import { useEnvironmentVariables } from './useEnvironmentVariables.ts'

interface ListProps {
  readonly databases: readonly AppDatabase[]
}

/**
 * Lists the databases. Backup details are omitted if the user's token is limited to certain stacks, because
 * such a token cannot read backups.
 */
export const DatabaseList = ({ databases }: ListProps) =>
  useStacksBlock() === null ? (
    <WithBackups databases={databases} />
  ) : (
    databases.map((database) => <Database key={database.service.id} database={database} backups={null} />)
  )

function WithBackups({ databases }: ListProps) {
  const backupsOf = useDatabaseBackups()
  return databases.map((database) => (
    <Database key={database.service.id} database={database} backups={backupsOf(database.service)} />
  ))
}

function useRunningOperation(name: string) {
  const connectionId = useConnectionId()
  return useOperations().find(
    ({ state, action, target, connectionId: operationConnectionId }) =>
      state === 'running' &&
      operationConnectionId === connectionId &&
      action.kind.startsWith('database.') &&
      target.name === name,
  )
}

interface DatabaseProps {
  readonly database: AppDatabase
  readonly backups: DatabaseBackups | null
}

function Database({ database, backups }: DatabaseProps) {
  const { service, engine, others } = database
  const { name } = service
  const { connection, nodes, services } = useCluster()
  const act = useActionDialog()
  const operation = useRunningOperation(name)
  const blocked =
    useDisabledReason('cluster') ?? (operation === undefined ? null : `${operation.title} is in progress`)
  const app = services.find((each) => each.name === database.app && isApp(each.labels))
  const isAttached = app !== undefined && sharesNetwork(app, service)
  const node = findPinnedNode(service, nodes)
  const { status, word } = serviceStatus(service)
  const renderButton = (text: string, label: string, onClick: () => void) => (
    <DisabledReason reason={blocked}>
      <Button size="xs" variant="subtle" aria-label={label} onClick={onClick}>
        {text}
      </Button>
    </DisabledReason>
  )
  return (
    <article className={classes.database} aria-label={name}>
      <div className={classes.head}>
        <h3>
          <Anchor component={Link} to={address.service(connection.id, name)} inherit>
            {name}
          </Anchor>
        </h3>
        <span title={service.image}>
          {engines[engine].title} {versionOf(engine, service.image)}
        </span>
        <StatusLabel status={status}>{word}</StatusLabel>
        <div className={classes.buttons}>
          <DisabledReason reason={blocked ?? (service.running === 0 ? 'The database is not running' : null)}>
            <Button size="xs" variant="default" onClick={() => openUpgrade(connection.id, database)}>
              Upgrade…
            </Button>
          </DisabledReason>
          <DatabaseMenu database={database} isAttached={isAttached} blocked={blocked} />
        </div>
      </div>
      {operation !== undefined && (
        <StatusLabel status="busy">
          {operation.title}: {operation.detail}
        </StatusLabel>
      )}
      {operation === undefined && service.reason !== null && (
        <p className={classes.faint}>{service.reason.plain}</p>
      )}
      <DescriptionList
        facts={[
          {
            label: 'Data',
            value: `${service.data.localVolumes.join(', ') || 'No local volume'} on ${node?.hostname ?? 'any node'}`,
          },
          {
            label: 'Connection',
            value: isAttached ? (
              <Connection database={database} app={app} />
            ) : app === undefined ? (
              `${database.app} no longer exists. Attach this database from another app's page, or remove it.`
            ) : (
              <div className={classes.line}>
                Not attached
                {renderButton('Attach…', `Attach ${name}`, () =>
                  openAttach(connection.id, database, app.name),
                )}
              </div>
            ),
          },
          ...(isAttached
            ? [
                {
                  label: 'Variables',
                  value: <span className={typography.mono}>{variableNames(database).join(', ')}</span>,
                },
              ]
            : []),
          ...(backups === null ? [] : [{ label: 'Last backup', value: <LastBackup backups={backups} /> }]),
          ...others.map(({ volume, image, until }) => ({
            label: volume,
            value: (
              <div className={classes.line}>
                <span>
                  {formatMajorVersion(engine, image)}, last used <RelativeTime at={until} suffix="ago" />
                </span>
                <span>
                  {renderButton('Switch…', `Switch to ${volume}`, () =>
                    act({ kind: 'database.switch', service: name, volume }),
                  )}
                  {renderButton('Remove…', `Remove ${volume}`, () =>
                    act({ kind: 'database.prune', service: name, volume }),
                  )}
                </span>
              </div>
            ),
          })),
        ]}
      />
      {backups?.rule === null && service.running > 0 && <BackupSuggestion name={name} />}
    </article>
  )
}

/** Shows the database URL with a masked password. The copy button copies the unmasked URL. */
export function Connection({ database, app }: { readonly database: AppDatabase; readonly app: Service }) {
  const connectionId = useConnectionId()
  const blocked = useDisabledReason('cluster')
  const env = useEnvironmentVariables(app.id)
  const { name } = database.service
  const key = `${database.prefix}_URL`
  const url = env?.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1)
  const isMasked = url === VIEWER_MASK
  if (env !== null && !isMasked && url?.includes(`@${name}:`) !== true)
    return (
      <div className={classes.line}>
        <StatusLabel status="warn">{key} does not point to this database</StatusLabel>
        <DisabledReason reason={blocked}>
          <Button size="xs" variant="subtle" onClick={() => openAttach(connectionId, database, app.name)}>
            Attach again…
          </Button>
        </DisabledReason>
      </div>
    )
  return (
    <div className={classes.line}>
      <span className={typography.mono}>
        {connectionVariables(name, database, '***')[key]?.replace('***', '••••••')}
      </span>
      {url !== undefined && !isMasked && <CopyButton text={url} label={`Copy ${key}`} />}
    </div>
  )
}

interface DatabaseMenuProps {
  readonly database: AppDatabase
  readonly isAttached: boolean
  readonly blocked: string | null
}

function DatabaseMenu({ database, isAttached, blocked }: DatabaseMenuProps) {
  const { service } = database
  const { name } = service
  const connectionId = useConnectionId()
  const act = useActionDialog()
  const backUp = useBackUpDialog()
  const openTerminal = useOpenTerminal()
  const task = useTasksOfService(service.id).find(({ phase }) => phase === 'running')
  const disabled = blocked !== null
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <ActionIcon size="xs" aria-label={`More actions for the database ${name}`}>
          <IconDots size={16} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        {disabled && <Menu.Label>{blocked}</Menu.Label>}
        <Menu.Item component={Link} to={address.service(connectionId, name, 'logs')}>
          Logs
        </Menu.Item>
        <Menu.Item
          disabled={disabled || task === undefined}
          onClick={() => task !== undefined && openTerminal(connectionId, { kind: 'task', id: task.id })}
        >
          Terminal
        </Menu.Item>
        <Menu.Divider />
        <Menu.Item
          disabled={disabled}
          onClick={() => backUp({ kind: 'sources', sources: [{ kind: 'database', service: name }] })}
        >
          Back up…
        </Menu.Item>
        <Menu.Item
          disabled={disabled}
          onClick={() =>
            act({ kind: 'service.image', service: service.name, image: service.image, from: service.image })
          }
        >
          Change image…
        </Menu.Item>
        {isAttached && (
          <>
            <Menu.Item disabled={disabled} onClick={() => openAttach(connectionId, database, database.app)}>
              Change variables…
            </Menu.Item>
            <Menu.Item disabled={disabled} onClick={() => act({ kind: 'database.detach', service: name })}>
              Detach…
            </Menu.Item>
          </>
        )}
        <Menu.Divider />
        <Menu.Item color="red" disabled={disabled} onClick={() => openRemoveDatabase(connectionId, name)}>
          Remove…
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}

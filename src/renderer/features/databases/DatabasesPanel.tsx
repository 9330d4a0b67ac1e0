import { Button, Menu } from '@mantine/core'
import { IconChevronDown } from '@tabler/icons-react'
import { isApp } from '#shared/apps/appStateLabels.ts'
import { databaseEngine, engines } from '#shared/databases/databaseEngines.ts'
import {
  readDatabaseRecord,
  databasesOf,
  sharesNetwork,
  type AppDatabase,
} from '#shared/databases/databaseStateLabels.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { useCluster, useClusterStore } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { openAddDatabase } from './AddDatabaseDialog.tsx'
import { openAttach } from './AttachDatabaseDialog.tsx'
import { DatabaseList } from './DatabaseList.tsx'
import classes from './Databases.module.css'

/** Databases that were detached from another app, or whose app no longer exists. */
const findAttachableDatabases = (app: string, services: readonly Service[]): AppDatabase[] =>
  services.flatMap((service) => {
    const record = readDatabaseRecord(service.labels)
    if (record === null || record.app === app) return []
    const owner = services.find(({ name, labels }) => name === record.app && isApp(labels))
    return owner !== undefined && sharesNetwork(owner, service) ? [] : [{ ...record, service }]
  })

export function DatabasesPanel({ app }: { readonly app: string }) {
  const store = useClusterStore()
  const { connection, services } = useCluster()
  const blocked = useDisabledReason('cluster')
  const databases = databasesOf(app, services)
  const attachable = findAttachableDatabases(app, services)
  const button = (
    <Button size="xs" variant="default" rightSection={<IconChevronDown size={13} stroke={1.6} aria-hidden />}>
      Add database
    </Button>
  )
  return (
    <Panel
      title="Databases"
      count={databases.length || undefined}
      flush
      action={
        blocked !== null ? (
          <DisabledReason reason={blocked}>{button}</DisabledReason>
        ) : (
          <Menu position="bottom-end">
            <Menu.Target>{button}</Menu.Target>
            <Menu.Dropdown>
              {databaseEngine.options.map((engine) => (
                <Menu.Item key={engine} onClick={() => openAddDatabase(store, app, engine)}>
                  Add {engines[engine].title}…
                </Menu.Item>
              ))}
              {attachable.length > 0 && <Menu.Divider />}
              {attachable.map((database) => (
                <Menu.Item key={database.service.id} onClick={() => openAttach(connection.id, database, app)}>
                  Attach {database.service.name}…
                </Menu.Item>
              ))}
            </Menu.Dropdown>
          </Menu>
        )
      }
    >
      {databases.length === 0 ? (
        <div className={classes.empty}>
          <p className={classes.faint}>
            No databases. When you add one, {app} will receive the database’s address and credentials as
            environment variables.
          </p>
        </div>
      ) : (
        <DatabaseList databases={databases} />
      )}
    </Panel>
  )
}

/** Shows a database on its service's page, so that the user can still manage it after its app is removed. */
export function DatabaseOfService({ service }: { readonly service: Service }) {
  const record = readDatabaseRecord(service.labels)
  return (
    record !== null && (
      <div className={classes.page}>
        <DatabaseList databases={[{ ...record, service }]} />
      </div>
    )
  )
}

// Adds a database to an app. Defaults to an unused name and prefix, the newest version and the node with the most
// free disk space.
import { Autocomplete, Select, TextInput } from '@mantine/core'
import { useState } from 'react'
import {
  engines,
  offeredImages,
  usualImage,
  type DatabaseEngine,
} from '../../../shared/databases/databaseEngines.ts'
import {
  keptIn,
  nodesByRoom,
  secretOf,
  usualName,
  variableNames,
} from '../../../shared/databases/databaseRecord.ts'
import { withoutDigest } from '../../../shared/text/words.ts'
import { ClusterContext, useCluster } from '../../api/cluster.ts'
import type { ClusterStore } from '../../api/clusterStore.ts'
import { plainText } from '../../ui/form/inputProps.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { formatBytes } from '../../ui/format.ts'
import { openDialog, type DialogControl } from '../../ui/openDialog.tsx'
import { useObjects } from '../secrets/useObjects.ts'
import { useFreeDisk } from '../stacks/templates/useFreeDisk.ts'
import { AccessFields, DatabaseForm, type Access } from './DatabaseForm.tsx'
import classes from './Databases.module.css'
import { useVariables } from './useVariables.ts'

export const openAddDatabase = (store: ClusterStore, app: string, engine: DatabaseEngine): void =>
  openDialog(
    `Add ${engines[engine].title}`,
    (control) => (
      <ClusterContext value={store}>
        <AddDatabaseDialog app={app} engine={engine} control={control} />
      </ClusterContext>
    ),
    600,
  )

interface AddDatabaseDialogProps {
  readonly app: string
  readonly engine: DatabaseEngine
  readonly control: DialogControl
}

interface Form extends Pick<Access, 'passwordAs'> {
  readonly name: string
  /** The following fields are undefined until the user overrides the default. */
  readonly image?: string
  readonly node?: string
  readonly prefix?: string
}

/** Tries `preferred`, then `fallback`, then `fallback` with a number. */
function firstFree(usual: string, other: string, joint: string, isTaken: (name: string) => boolean): string {
  let name = isTaken(usual) ? other : usual
  for (let number = 2; isTaken(name); number += 1) name = `${other}${joint}${number}`
  return name
}

function AddDatabaseDialog({ app, engine, control }: AddDatabaseDialogProps) {
  const { connection, nodes, services } = useCluster()
  const usual = usualName(app, engine)
  const form = useFormState<Form>({
    initial: {
      name: firstFree(usual, usual, '-', (each) => services.some(({ name }) => name === each)),
      passwordAs: 'variable',
    },
  })
  const { values } = form
  const env = useVariables(services.find(({ name }) => name === app)?.id ?? app) ?? []
  const isTaken = (prefix: string): boolean =>
    variableNames({ engine, prefix, passwordAs: values.passwordAs }).some((name) =>
      env.some((line) => line.startsWith(`${name}=`)),
    )
  const prefix = values.prefix ?? firstFree(engines[engine].prefix, engine.toUpperCase(), '_', isTaken)
  const free = useFreeDisk()
  const fitting = nodesByRoom(nodes, free)
  // Freeze the default once all nodes have metrics, so that it does not change while the user edits the form.
  const [roomiest, setRoomiest] = useState<string | undefined>()
  if (roomiest === undefined && fitting.length > 0 && fitting.every(({ id }) => free.has(id)))
    setRoomiest(fitting[0]?.id)
  const secret = useObjects(connection.id).objects?.find(({ name }) => name === secretOf(values.name))
  const kept = keptIn(secret?.labels ?? {})?.data
  const image = values.image ?? (kept === undefined ? usualImage(engine) : withoutDigest(kept.image))
  const node =
    values.node ?? fitting.find(({ hostname }) => hostname === kept?.node)?.id ?? roomiest ?? fitting[0]?.id
  return (
    <DatabaseForm
      connectionId={connection.id}
      wish={{ kind: 'database.add', app, engine, ...values, image, node, prefix }}
      confirm={`Add ${engines[engine].title}`}
      control={control}
    >
      {(errors) => (
        <>
          <div className={classes.pair}>
            <TextInput
              label="Name"
              {...form.text('name')}
              error={errors['name']}
              data-autofocus
              {...plainText}
            />
            <Select
              label="Node"
              data={fitting.map(({ id, hostname }) => {
                const bytes = free.get(id)
                return {
                  value: id,
                  label: bytes === undefined ? hostname : `${hostname}, ${formatBytes(bytes)} free`,
                }
              })}
              {...form.select('node')}
              value={node ?? null}
              error={errors['node']}
            />
          </div>
          <Autocomplete
            label="Image"
            description="Any image that supports the environment variables of the official image."
            data={offeredImages(engine)}
            filter={({ options }) => options}
            {...form.field('image')}
            value={image}
            error={errors['image']}
            {...plainText}
          />
          <AccessFields value={{ ...values, prefix }} onChange={form.set} errors={errors} />
        </>
      )}
    </DatabaseForm>
  )
}

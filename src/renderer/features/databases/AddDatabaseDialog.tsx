// A dialog that adds a database to an app. It suggests an unused name and variable prefix. It preselects
// the newest version and the node with the most free disk space.
import { Autocomplete, Select, TextInput } from '@mantine/core'
import { useState } from 'react'
import {
  engines,
  offeredImages,
  defaultImage,
  type DatabaseEngine,
} from '#shared/databases/databaseEngines.ts'
import {
  listRetainedSecrets,
  sortNodesByFreeSpace,
  defaultDatabaseName,
  variableNames,
} from '#shared/databases/databaseStateLabels.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { ClusterContext, useCluster } from '#api/clusterHooks.ts'
import type { ClusterStore } from '#api/clusterStore.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { formatBytes } from '#ui/format.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { useSecretsAndConfigs } from '../secrets/useSecretsAndConfigs.ts'
import { useFreeDiskSpace } from '../metrics/useFreeDiskSpace.ts'
import { AccessFields, DatabaseActionForm, type Access } from './DatabaseActionForm.tsx'
import classes from './Databases.module.css'
import { useEnvironmentVariables } from './useEnvironmentVariables.ts'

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
  /** `image`, `node` and `prefix` are undefined until the user overrides their defaults. */
  readonly image?: string
  readonly node?: string
  readonly prefix?: string
}

/** Returns the first unused name: `preferredName`, `fallback`, or `fallback` with a numeric suffix. */
function findFreeName(
  preferredName: string,
  fallback: string,
  separator: string,
  isTaken: (name: string) => boolean,
): string {
  let name = isTaken(preferredName) ? fallback : preferredName
  for (let number = 2; isTaken(name); number += 1) name = `${fallback}${separator}${number}`
  return name
}

function AddDatabaseDialog({ app, engine, control }: AddDatabaseDialogProps) {
  const { connection, nodes, services } = useCluster()
  const preferredName = defaultDatabaseName(app, engine)
  const form = useFormState<Form>({
    initial: {
      name: findFreeName(preferredName, preferredName, '-', (each) =>
        services.some(({ name }) => name === each),
      ),
      passwordAs: 'variable',
    },
  })
  const { values } = form
  const env = useEnvironmentVariables(services.find(({ name }) => name === app)?.id ?? app) ?? []
  const isTaken = (prefix: string): boolean =>
    variableNames({ engine, prefix, passwordAs: values.passwordAs }).some((name) =>
      env.some((line) => line.startsWith(`${name}=`)),
    )
  const prefix = values.prefix ?? findFreeName(engines[engine].prefix, engine.toUpperCase(), '_', isTaken)
  const freeBytesByNode = useFreeDiskSpace()
  const candidates = sortNodesByFreeSpace(nodes, freeBytesByNode)
  // The default node is the one with the most free disk space. Lock in that choice once all nodes have
  // reported metrics, so that it does not change while the user fills in the form.
  const [defaultNodeId, setDefaultNodeId] = useState<string | undefined>()
  if (
    defaultNodeId === undefined &&
    candidates.length > 0 &&
    candidates.every(({ id }) => freeBytesByNode.has(id))
  )
    setDefaultNodeId(candidates[0]?.id)
  const { objects } = useSecretsAndConfigs(connection.id)
  const retainedData = listRetainedSecrets(values.name, objects ?? [])[0]?.data
  const image =
    values.image ?? (retainedData === undefined ? defaultImage(engine) : withoutDigest(retainedData.image))
  const node =
    values.node ??
    candidates.find(({ hostname }) => hostname === retainedData?.node)?.id ??
    defaultNodeId ??
    candidates[0]?.id
  return (
    <DatabaseActionForm
      connectionId={connection.id}
      action={{ kind: 'database.add', app, engine, ...values, image, node, prefix }}
      confirm={`Add ${engines[engine].title}`}
      control={control}
      details={{
        fields: ['prefix'],
        render: (errors) => (
          <AccessFields value={{ ...values, prefix }} onChange={form.set} errors={errors} />
        ),
      }}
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
              data={candidates.map(({ id, hostname }) => {
                const bytes = freeBytesByNode.get(id)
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
            description={
              !offeredImages(engine).includes(image) && 'It must accept the variables of the official image.'
            }
            data={offeredImages(engine)}
            filter={({ options }) => options}
            {...form.field('image')}
            value={image}
            error={errors['image']}
            {...plainText}
          />
        </>
      )}
    </DatabaseActionForm>
  )
}
